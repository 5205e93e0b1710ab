//! What ended inquiries take of the disk and of memory, without retention and with it.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::Instant;

use inquisitor_tests::Server;

/// Two steps, a substrate and a report.
const HELLO_WORLD: &str = include_str!("../../../examples/hello-world/inquiry.yaml");
const CLIENTS: usize = 20;
/// Inquiries that are submitted before the clients wait for their end.
const PORTION: usize = 200;

pub(crate) fn measure(folder: &Path, inquiries: usize) {
    println!("\nhello-world, all kept");
    fill(&Server::release(folder, &[]), inquiries, 1);

    println!("\nhello-world with `keep: {}`", inquiries / 10);
    let server = Server::release(folder, &[]);
    let set = server.run(["tenant", "set", "default", "--keep-newest", &(inquiries / 10).to_string()]);
    assert_eq!(set.code, 0, "{}", set.stderr);
    fill(&server, 2 * inquiries, 5);
}

/// Runs so many inquiries, so many times, and prints a line after each time.
fn fill(server: &Server, inquiries: usize, times: usize) {
    server.submit_and_finish(HELLO_WORLD);
    println!("  {:>7} ended: {:.0} MiB resident", 1, server.resident_mib());
    for time in 1..=times {
        let began = Instant::now();
        for _ in 0..inquiries / PORTION {
            run_portion(server);
        }
        let (ended, rate) = (time * inquiries, inquiries as f64 / began.elapsed().as_secs_f64());
        let rows = |store: &str| server.metric(&format!("inquisitor_store_used_bytes{{store=\"{store}\"}}"));
        let (blocks, lengths) = on_disk(&server.folder().join("data"));
        println!(
            "  {ended:>7} ended: {:.0} MiB resident, {:.1} MB on disk ({:.1} MB with holes), {} blobs; rows: ledger {:.0} bytes an \
             inquiry, all else {:.1} MB; {rate:.0} a second",
            server.resident_mib(),
            blocks as f64 / 1e6,
            lengths as f64 / 1e6,
            server.metric("inquisitor_store_blobs"),
            rows("ledger") / ended as f64,
            (rows("state") - rows("ledger")) / 1e6,
        );
    }
}

fn run_portion(server: &Server) {
    std::thread::scope(|scope| {
        for _ in 0..CLIENTS {
            scope.spawn(|| {
                for _ in 0..PORTION / CLIENTS {
                    server.ask("POST", "/v1/inquiries", HELLO_WORLD.as_bytes()).unwrap();
                }
            });
        }
    });
    server.until("their end", || (server.metric("inquisitor_inquiries_unfinished") == 0.0).then_some(()));
}

/// Bytes of all below a path, as `du` and as `du --apparent-size` count them.
fn on_disk(path: &Path) -> (u64, u64) {
    let own = path.metadata().map_or((0, 0), |about| (about.blocks() * 512, about.len()));
    let below = std::fs::read_dir(path).into_iter().flatten().flatten().map(|entry| on_disk(&entry.path()));
    below.fold(own, |sum, one| (sum.0 + one.0, sum.1 + one.1))
}
