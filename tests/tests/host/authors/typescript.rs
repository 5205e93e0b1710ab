//! What the sandbox gives to a plugin in TypeScript.

use inquisitor_tests::{Need, needs};

use crate::desk::Desk;

#[test]
#[ignore = "slow: builds and compiles a component"]
fn encodings_equal_those_of_node_and_an_exception_names_its_functions() {
    needs(&[Need::Node]);
    let desk = Desk::new();
    desk.ok("inquisitor plugin new texts --language typescript --template table; rm -r texts/tests");
    desk.write(
        "texts/vendor/sloppy.js",
        "function parse() {\n  undeclared = 010;\n  throw new Error('bad frame');\n}",
    );
    desk.ok("cd texts; cp $repository/tests/fixtures/typescript/* .; npm install; npx tsx expect.ts > expected.json");
    desk.says("inquisitor plugin call ./texts --wall 600s", "equal = 4007");
    desk.fails(
        r#"inquisitor plugin call ./texts --params '{"fails": true}'"#,
        "bad frame (parse at vendor/sloppy.js:3 < decode at probe.ts:11 < observe at probe.ts:18)",
    );
    // An author's tests run the script in Node.js.
    desk.write(
        "texts/try.ts",
        "import { vendorFunction } from '#inquisitor'; vendorFunction('sloppy.js', 'parse')();",
    );
    desk.fails("cd texts; npx tsx try.ts", "Error: bad frame");
}
