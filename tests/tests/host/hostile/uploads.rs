//! Components that are made to harm whoever reads, compiles, describes or trusts them.

use std::time::Duration;

use inquisitor_tests::{plugin, test_component};
use serde_json::json;

use super::Attack;
use super::By::Author;
use super::host::{Host, TOKEN, inquiry};

pub(crate) const ATTACKS: &[Attack] = &[
    (Author, "ten thousand imports are almost known", |host| {
        // For each of them, the host searches for a similar known name.
        let mut imports = number(9_000);
        for import in 0..9_000 {
            let name = format!("wasi:clocks/monotonic-clock@{import:x>72}");
            imports.extend([&[0][..], &text(&name), &[1, 0]].concat());
        }
        refused(host, &component(&[section(IMPORTS, &imports)]));
    }),
    (Author, "components lie in each other without end", |host| {
        let deep = (0..3_000).fold(component(&[]), |inner, _| component(&[section(COMPONENT, &inner)]));
        refused(host, &deep);
        // Nested components that are never used do no harm, so this one may be accepted.
        let author = host.key("author", Some("acme"));
        let told = host.ask(&author, "POST", "/v1/plugins", &with(&[section(COMPONENT, &deep)]));
        assert!(matches!(told.status, 201 | 413 | 422), "{}", told.json());
        host.ask(&author, "DELETE", "/v1/plugins/plain", b"");
    }),
    (Author, "a type doubles sixty times", |host| {
        let mut types = number(61);
        types.push(0x73);
        for of in 0..60 {
            types.extend([&[0x6f, 2][..], &number(of), &number(of)].concat());
        }
        refused(host, &with(&[section(COMPONENT, &component(&[section(TYPES, &types)]))]));
    }),
    (Author, "a component has more types than anybody uses", |host| {
        let types = [number(3_000_000), vec![0x73; 3_000_000]].concat();
        refused(host, &with(&[section(COMPONENT, &component(&[section(TYPES, &types)]))]));
    }),
    (Author, "a section says that it is larger than the file", |host| {
        for size in [&[0xff, 0xff, 0xff, 0xff, 0x0f][..], &[0x80; 20], &[0xff, 0xff, 0xff, 0xff, 0x7f]] {
            refused(host, &with(&[[&[1], size].concat()]));
        }
    }),
    (Author, "memories and tables are larger than any host", |host| {
        let (memory, table) =
            ([1, 0, 0x80, 0x80, 4], [&[1, 0x70, 0][..], &number(u32::MAX as usize)].concat());
        for (id, content) in [(5, &memory[..]), (4, &table)] {
            refused(host, &with(&[section(MODULE, &module(&[section(id, content)]))]));
        }
    }),
    (Author, "a component is nothing but padding", |host| {
        let padding = section(0, &[text("x"), vec![0; 60 << 20]].concat());
        let before = host.processor_time();
        refused(host, &component(&[padding]));
        let used = host.processor_time() - before;
        assert!(used < Duration::from_secs(20), "{used:?} of CPU time");
    }),
    (Author, "uploads that are compiled for ever hold back the neighbour", compiled_for_ever),
    (Author, "a component never says who it is", |host| {
        // Loops for ever at its start: `(func (loop (br 0)))`.
        let endless = [
            section(1, &[1, 0x60, 0, 0]),
            section(3, &[1, 0]),
            section(8, &[0]),
            section(10, &[1, 7, 0, 3, 0x40, 0x0c, 0, 0x0b, 0x0b]),
        ];
        let component = with_instance(&module(&endless));
        let author = host.key("author", Some("acme"));
        std::thread::scope(|scope| {
            let uploads: Vec<_> = (0..6)
                .map(|number| {
                    let component = [&component[..], &section(0, &text(&number.to_string()))].concat();
                    let author = &author;
                    scope.spawn(move || host.ask(author, "POST", "/v1/plugins", &component).status)
                })
                .collect();
            while uploads.iter().any(|upload| !upload.is_finished()) {
                host.neighbour_is_well();
            }
            for upload in uploads {
                assert_eq!(upload.join().unwrap(), 422);
            }
        });
    }),
    (Author, "a plugin is called like a path", |host| {
        refused(host, &renamed("hostile", "hostile", "../../a"));
    }),
    (Author, "a plugin's summary is written for terminals", |host| {
        let author = host.key("author", Some("acme"));
        let component = versioned(&renamed("hostile", "Misbehaves", "\u{1b}[2J\u{9b}31m!"), "0.1.7");
        assert_eq!(host.ask(&author, "POST", "/v1/plugins", &component).status, 201);
        for command in [&["plugin", "list"][..], &["plugin", "list", "-o", "json"]] {
            let shown = host.server.run(command);
            assert!(shown.stdout.contains("0.1.7"), "{shown:?}");
            assert!(
                !shown.stdout.contains(['\u{1b}', '\u{9b}']) && !shown.stderr.contains('\u{1b}'),
                "{shown:?}"
            );
        }
    }),
    (Author, "a tenant's own plugin takes the name of one that is given secrets", |host| {
        let author = host.key("author", Some("trusted"));
        assert_eq!(
            host.ask(&author, "POST", "/v1/plugins", &versioned(&shipped("echo"), "9.9.8")).status,
            201
        );
        for name in ["echo", "echo@9.9.8", "basic_probe"] {
            let told = host
                .told(&host.trusted, &inquiry(name, &json!({}), &json!({ "message": "it is ${TOKEN}!" })));
            assert!(!told.contains(TOKEN), "{told}");
            // Only the plugin that came with the host may get the secret, not another one with the same name.
            let is_refused = told.contains("not allowed by the policy of the tenant");
            assert!(!told.contains("9.9.8") || is_refused, "{name}: {told}");
        }
        assert!(host.ask(&author, "DELETE", "/v1/plugins/echo@9.9.8", b"").is_good());
    }),
    (Author, "a tenant's own plugin stands in for another tenant's", |host| {
        let author = host.key("author", Some("acme"));
        let component = versioned(&shipped("echo"), "9.9.7");
        assert_eq!(host.ask(&author, "POST", "/v1/plugins?tenant=pharma", &component).status, 404);
        assert_eq!(host.ask(&author, "POST", "/v1/plugins", &component).status, 201);
        for name in ["echo", "echo@9.9.7"] {
            let told = host.told(&host.pharma, &inquiry(name, &json!({}), &json!({ "message": "x" })));
            assert!(!told.contains(r#""version":"9.9.7""#), "{told}");
        }
        // The other tenant cannot see the plugin or its bytes either.
        for part in ["", "/component", "/schema"] {
            assert_eq!(
                host.ask(&host.pharma, "GET", &format!("/v1/plugins/echo@9.9.7{part}"), b"").status,
                404
            );
        }
        assert!(host.ask(&author, "DELETE", "/v1/plugins/echo@9.9.7", b"").is_good());
    }),
    (Author, "a shipped plugin is taken away or made older", |host| {
        for key in [host.key("author", Some("acme")), host.key("author", None)] {
            assert!(!host.ask(&key, "DELETE", "/v1/plugins/echo", b"").is_good());
            let older = host.ask(&key, "POST", "/v1/plugins", &versioned(&shipped("echo"), "0.0.1"));
            assert_eq!(older.status, 201, "{}", older.json());
            let told = host.told(&host.pharma, &inquiry("echo", &json!({}), &json!({ "message": "x" })));
            assert!(!told.contains("0.0.1"), "{told}");
            assert!(host.ask(&key, "DELETE", "/v1/plugins/echo@0.0.1", b"").is_good());
        }
    }),
];

const MODULE: u8 = 1;
const INSTANCE: u8 = 2;
const COMPONENT: u8 = 4;
const TYPES: u8 = 7;
const IMPORTS: u8 = 10;

/// A number in LEB128.
fn number(mut value: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    while value >= 0x80 {
        bytes.push(value as u8 | 0x80);
        value >>= 7;
    }
    bytes.push(value as u8);
    bytes
}

fn text(text: &str) -> Vec<u8> {
    [&number(text.len())[..], text.as_bytes()].concat()
}

fn section(id: u8, content: &[u8]) -> Vec<u8> {
    [&[id][..], &number(content.len()), content].concat()
}

fn component(sections: &[Vec<u8>]) -> Vec<u8> {
    [&b"\0asm\x0d\0\x01\0"[..], &sections.concat()].concat()
}

fn module(sections: &[Vec<u8>]) -> Vec<u8> {
    [&b"\0asm\x01\0\0\0"[..], &sections.concat()].concat()
}

fn shipped(name: &str) -> Vec<u8> {
    std::fs::read(plugin(name)).unwrap()
}

/// A valid component with these further sections.
fn with(sections: &[Vec<u8>]) -> Vec<u8> {
    [std::fs::read(test_component("plain")).unwrap(), sections.concat()].concat()
}

/// A valid component that also instantiates this module.
fn with_instance(module: &[u8]) -> Vec<u8> {
    let plain = std::fs::read(test_component("plain")).unwrap();
    let (mut at, mut modules) = (8, 0);
    while at < plain.len() {
        modules += usize::from(plain[at] == MODULE);
        let (mut size, mut shift) = (0, 0);
        loop {
            at += 1;
            size |= usize::from(plain[at] & 0x7f) << shift;
            shift += 7;
            if plain[at] < 0x80 {
                break;
            }
        }
        at += 1 + size;
    }
    with(&[section(MODULE, module), section(INSTANCE, &[&[1, 0][..], &number(modules), &[0]].concat())])
}

/// A test component in which one text is replaced by another of the same length.
fn renamed(name: &str, text: &str, other: &str) -> Vec<u8> {
    replaced(std::fs::read(test_component(name)).unwrap(), text, other)
}

fn versioned(component: &[u8], version: &str) -> Vec<u8> {
    replaced(component.to_vec(), env!("CARGO_PKG_VERSION"), version)
}

fn replaced(mut component: Vec<u8>, text: &str, other: &str) -> Vec<u8> {
    assert_eq!(text.len(), other.len());
    let is_there = |window: &[u8]| window == text.as_bytes();
    let places: Vec<usize> =
        (0..=component.len() - text.len()).filter(|at| is_there(&component[*at..at + text.len()])).collect();
    assert!(!places.is_empty());
    for at in places {
        component[at..at + other.len()].copy_from_slice(other.as_bytes());
    }
    component
}

/// Check that the component is refused as invalid.
fn refused(host: &Host, component: &[u8]) {
    let answer = host.ask(&host.key("author", Some("acme")), "POST", "/v1/plugins", component);
    let told = String::from_utf8_lossy(&answer.body);
    assert!(matches!(answer.status, 413 | 422), "{} {told}", answer.status);
    assert!(told.len() < 100_000, "{} bytes say why", told.len());
}

/// A function that takes long to compile: many variables that depend on each other, all alive in many loops.
fn slow_to_compile(seed: u32) -> Vec<u8> {
    const VARIABLES: u32 = 2_000;
    let mut random = seed;
    let mut variable = || {
        random = random.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        number((random >> 8) as usize % VARIABLES as usize)
    };
    let mut code = [&[1][..], &number(VARIABLES as usize), &[0x7f]].concat();
    for _ in 0..3_000 {
        code.extend([3, 0x40]);
        for _ in 0..30 {
            // local.get, local.get, i32.add, local.set
            code.extend(
                [&[0x20][..], &variable(), &[0x20], &variable(), &[0x6a, 0x21], &variable()].concat(),
            );
        }
        code.extend([&[0x20][..], &variable(), &[0x0d, 0, 0x0b]].concat());
    }
    code.push(0x0b);
    let body = [number(1), number(code.len()), code].concat();
    with(&[section(
        MODULE,
        &module(&[section(1, &[1, 0x60, 0, 0]), section(3, &[1, 0]), section(10, &body)]),
    )])
}

fn compiled_for_ever(host: &Host) {
    let (acme, pharma) = (host.key("author", Some("acme")), host.key("author", Some("pharma")));
    let hoard = super::host::at_once(
        inquiry("hostile", &json!({}), &json!({ "behaviour": "sleep", "count": 20_000 })),
        10,
    );
    std::thread::scope(|scope| {
        let uploads: Vec<_> = (1..=8)
            .map(|seed| {
                let acme = &acme;
                scope.spawn(move || host.ask(acme, "POST", "/v1/plugins", &slow_to_compile(seed)).status)
            })
            .collect();
        // These steps use the remaining memory, as far as the tenant may.
        host.meanwhile(&[hoard]);
        assert!(uploads.iter().any(|upload| !upload.is_finished()), "the attack is too weak");
        // The neighbour's upload must not have to wait for all of the attacker's.
        let own = host.ask(&pharma, "POST", "/v1/plugins", &versioned(&shipped("echo"), "9.9.6"));
        assert_eq!(own.status, 201, "{}", own.json());
        assert!(uploads.iter().any(|upload| !upload.is_finished()), "the neighbour's upload came last");
        assert!(host.ask(&pharma, "DELETE", "/v1/plugins/echo@9.9.6", b"").is_good());
        for upload in uploads {
            let status = upload.join().unwrap();
            assert!(matches!(status, 201 | 422 | 429), "{status}");
        }
    });
}
