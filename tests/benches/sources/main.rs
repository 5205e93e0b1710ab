//! Measures how fast rows get from files, from PostgreSQL and from line protocol through the host and the plugin
//! `table` into a finding. Each source is compared with its bare reader in the same run. Also measures how memory
//! grows with the number of rows.
//!
//! Needs the release binary and PostgreSQL; `cargo xtask bench sources` provides both.
#![allow(clippy::print_stdout, clippy::unwrap_used)]

use std::fs::File;
use std::hint::black_box;
use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::{Duration, Instant};

use inquisitor_tests::peers::postgres;
use inquisitor_tests::{Need, Server, needs, released};
use parquet::data_type::{DoubleType, Int64Type};
use parquet::file::properties::WriterProperties;
use parquet::file::reader::{FileReader as _, SerializedFileReader};
use parquet::file::writer::SerializedFileWriter;
use parquet::record::RowAccessor as _;
use parquet::schema::parser::parse_message_type;
use serde_json::{Value, json};

/// A file format: how to write such a file, and how to read it with only the format's library.
struct Format {
    name: &'static str,
    write: fn(&Path, usize),
    /// Returns the sum of the levels, so that every value is really read.
    read: fn(&Path) -> f64,
}

const FORMATS: [Format; 3] = [
    Format { name: "csv", write: write_csv, read: read_csv },
    Format { name: "parquet", write: write_parquet, read: read_parquet },
    Format { name: "sqlite", write: write_sqlite, read: read_sqlite },
];

fn level(row: usize) -> f64 {
    5.0 + (row % 977) as f64 / 1000.0
}

fn write_csv(path: &Path, rows: usize) {
    let mut file = BufWriter::new(File::create(path).unwrap());
    writeln!(file, "place,level").unwrap();
    for row in 0..rows {
        writeln!(file, "{},{}", row % 1000, level(row)).unwrap();
    }
    file.flush().unwrap();
}

fn read_csv(path: &Path) -> f64 {
    let mut reader = csv::Reader::from_path(path).unwrap();
    let mut record = csv::ByteRecord::new();
    let mut sum = 0.0;
    while reader.read_byte_record(&mut record).unwrap() {
        sum += std::str::from_utf8(&record[1]).unwrap().parse::<f64>().unwrap();
    }
    sum
}

fn write_parquet(path: &Path, rows: usize) {
    let schema = parse_message_type("message m { REQUIRED INT64 place; REQUIRED DOUBLE level; }").unwrap();
    let properties = Arc::new(WriterProperties::builder().build());
    let mut writer =
        SerializedFileWriter::new(File::create(path).unwrap(), Arc::new(schema), properties).unwrap();
    for start in (0..rows).step_by(100_000) {
        let part = start..rows.min(start + 100_000);
        let places: Vec<i64> = part.clone().map(|row| (row % 1000) as i64).collect();
        let levels: Vec<f64> = part.map(level).collect();
        let mut group = writer.next_row_group().unwrap();
        let mut column = group.next_column().unwrap().unwrap();
        column.typed::<Int64Type>().write_batch(&places, None, None).unwrap();
        column.close().unwrap();
        let mut column = group.next_column().unwrap().unwrap();
        column.typed::<DoubleType>().write_batch(&levels, None, None).unwrap();
        column.close().unwrap();
        group.close().unwrap();
    }
    writer.close().unwrap();
}

fn read_parquet(path: &Path) -> f64 {
    let reader = SerializedFileReader::new(File::open(path).unwrap()).unwrap();
    reader.get_row_iter(None).unwrap().map(|row| row.unwrap().get_double(1).unwrap()).sum()
}

fn write_sqlite(path: &Path, rows: usize) {
    let mut database = rusqlite::Connection::open(path).unwrap();
    database.execute("CREATE TABLE rows (place INTEGER, level REAL)", ()).unwrap();
    let transaction = database.transaction().unwrap();
    let mut insert = transaction.prepare("INSERT INTO rows VALUES (?1, ?2)").unwrap();
    for row in 0..rows {
        insert.execute((row as i64 % 1000, level(row))).unwrap();
    }
    drop(insert);
    transaction.commit().unwrap();
}

fn read_sqlite(path: &Path) -> f64 {
    let database = rusqlite::Connection::open(path).unwrap();
    let mut query = database.prepare("SELECT place, level FROM rows").unwrap();
    query.query_map((), |row| row.get::<_, f64>(1)).unwrap().map(Result::unwrap).sum()
}

/// The manifest of an inquiry that reads a source: all rows, or only those of one place in a thousand.
fn manifest(source: &Value, place: Option<u64>) -> Value {
    let mut parameters = json!({ "value": "level", "quantity": "level", "unit": "m" });
    if let Some(place) = place {
        parameters["where"] = json!({ "place": place });
    }
    json!({
        "version": "1.0", "id": "rows", "name": "Rows", "metadata": { "author": "bench" },
        "protocol": { "type": "sequential", "phases": ["execution"] },
        "substrate": { "source": source },
        "instruments": [{ "type": "table", "id": "gauge", "parameters": parameters }],
    })
}

/// Run an inquiry over the source to its end. Returns its time, and the process's peak memory in MiB.
fn run(folder: &Path, source: &Value, place: Option<u64>) -> (Duration, u64) {
    let manifest = manifest(source, place);
    let file = folder.join("inquiry.yaml");
    std::fs::write(&file, manifest.to_string()).unwrap();
    let began = Instant::now();
    let mut process = released().arg("run").arg(&file).arg("--quiet").stdout(Stdio::null()).spawn().unwrap();
    let mut most = 0;
    let status = loop {
        let told = std::fs::read_to_string(format!("/proc/{}/status", process.id())).unwrap_or_default();
        let peak = told.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB"));
        most = peak.and_then(|peak| peak.trim().parse::<u64>().ok()).unwrap_or(most);
        if let Some(status) = process.try_wait().unwrap() {
            break status;
        }
        std::thread::sleep(Duration::from_millis(2));
    };
    assert!(status.success(), "{status}");
    (began.elapsed(), most / 1024)
}

/// Run inquiries over a source and over one with a tenth of its rows. Prints the speed compared with the bare reader.
fn compare(name: &str, folder: &Path, rows: usize, bare: Duration, [small, large]: [&Value; 2]) {
    // The time of a run without its rows.
    let (rest, _) = run(folder, small, Some(1));
    let (all, _) = run(folder, large, None);
    let (_, of_small) = run(folder, small, Some(1));
    let (some, of_large) = run(folder, large, Some(1));
    println!(
        "  {name:<13} {:.2} million a second, {:.2}x the bare reader; one in a thousand of them {:.2} million a second, in {of_large} MiB, \
         and {of_small} MiB where there are a tenth",
        per_second(rows, all.saturating_sub(rest)),
        bare.as_secs_f64() / all.saturating_sub(rest).as_secs_f64(),
        per_second(rows, some.saturating_sub(rest)),
    );
}

/// Millions of rows per second.
fn per_second(rows: usize, took: Duration) -> f64 {
    rows as f64 / took.as_secs_f64() / 1e6
}

fn timed<T>(work: impl FnOnce() -> T) -> Duration {
    let began = Instant::now();
    black_box(work());
    began.elapsed()
}

/// Measures rows from a database server. The host first reads them into a file.
fn database(rows: usize) {
    let folder = tempfile::tempdir().unwrap();
    let statements = format!(
        "CREATE TABLE rows AS SELECT i % 1000 AS place, 5 + i % 977 / 1000.0::float8 AS level FROM generate_series(1, {rows}) i"
    );
    needs(&[Need::PostgreSql]);
    let (_server, port) = postgres(folder.path(), &statements);
    let bare = timed(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let mut config = tokio_postgres::Config::new();
            config.user("reader").password("hunter22").dbname("postgres");
            let stream = tokio::net::TcpStream::connect(("127.0.0.1", port)).await.unwrap();
            let (client, connection) = config.connect_raw(stream, tokio_postgres::NoTls).await.unwrap();
            let connection = tokio::spawn(connection);
            let found = client.query("SELECT place, level FROM rows", &[]).await.unwrap();
            drop(client);
            connection.await.unwrap().unwrap();
            found.iter().map(|row| row.get::<_, f64>(1)).sum::<f64>()
        })
    });
    let source = |rows: usize| {
        json!({ "type": "database", "url": format!("postgres://127.0.0.1:{port}/postgres"), "parameters": {
            "query": "SELECT place, level FROM rows LIMIT $1", "values": [rows],
            "user": "reader", "password": "hunter22", "tls": false,
        } })
    };
    compare("postgresql", folder.path(), rows, bare, [&source(rows / 10), &source(rows)]);
}

/// Rows in each request.
const PUSHED: usize = 10_000;

/// Measures rows that are pushed to a host in line protocol, until an instrument has read the last one.
fn line_protocol(rows: usize) {
    let second = |row: usize| 1_771_221_600_000_000_000 + row as i64 * 1_000_000_000;
    let requests: Vec<String> = (0..rows)
        .step_by(PUSHED)
        .map(|first| {
            let line = |row| format!("tank,place={} level={} {}\n", row % 1000, level(row), second(row));
            (first..rows.min(first + PUSHED)).map(line).collect()
        })
        .collect();
    let bare = timed(|| {
        let lines = requests.iter().flat_map(|request| influxdb_line_protocol::parse_lines(request));
        lines.map(|line| line.unwrap().field_set.len()).sum::<usize>()
    });

    let folder = tempfile::tempdir().unwrap();
    let server = Server::release(folder.path(), &[]);
    let types = json!({ "time": "timestamp", "place": "integer", "level": "number" });
    let mut manifest = manifest(&json!({ "type": "push", "parameters": { "types": types } }), None);
    manifest["protocol"] = json!({ "type": "hybrid", "phases": ["execution"] });
    manifest["instruments"][0]["probeInterval"] = json!("250ms");
    manifest["execution"] = json!({ "history": 1000 });
    let json = |answer: Vec<u8>| serde_json::from_slice::<Value>(&answer).ok();
    let submitted = server.ask("POST", "/v1/inquiries", manifest.to_string().as_bytes()).and_then(json);
    let submitted = submitted.unwrap();
    let id = submitted["id"].as_str().unwrap_or_else(|| panic!("{submitted:#}"));
    let took = timed(|| {
        for request in &requests {
            server.until("the rows are taken", || {
                let answer = server.ask("POST", "/api/v2/write?bucket=rows", request.as_bytes())?;
                answer.is_empty().then_some(())
            });
        }
        server.until("the last row is read", || {
            let inquiry = server.ask("GET", &format!("/v1/inquiries/{id}"), b"").and_then(json)?;
            (inquiry["step_details"][0]["readings"] == rows).then_some(())
        });
    });
    println!(
        "  {:<13} {:.2} million a second, {:.2}x the bare reader",
        "line protocol",
        per_second(rows, took),
        bare.as_secs_f64() / took.as_secs_f64(),
    );
}

/// Rows of each source.
const MOST: usize = 1_000_000;

fn main() {
    let rows = if std::env::args().any(|argument| argument == "--test") { 20_000 } else { MOST };
    let folder = tempfile::tempdir().unwrap();
    // The first run on a machine compiles the plugin.
    let warm = folder.path().join("warm.csv");
    write_csv(&warm, 1000);
    run(folder.path(), &json!({ "type": "file", "path": warm }), None);
    println!("\n{rows} rows of a number, from their source into a finding");
    for Format { name, write, read } in FORMATS {
        let [small, large] = [rows / 10, rows].map(|rows| {
            let path = folder.path().join(format!("{rows}.{name}"));
            write(&path, rows);
            path
        });
        let bare = timed(|| read(&large));
        let source = |path: &Path| json!({ "type": "file", "path": path });
        compare(name, folder.path(), rows, bare, [&source(&small), &source(&large)]);
    }
    database(rows);
    line_protocol(rows);
}
