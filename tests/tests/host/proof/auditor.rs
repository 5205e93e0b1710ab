//! What reaches an auditor: a PDF with its bundle, and the time stamp of an authority.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::process::Command;

use inquisitor_tests::server::Server;
use inquisitor_tests::{Need, needs};

use super::disclosure::WARM;
use super::members::Members;
use crate::desk::Desk;
use crate::devices::device;

const CHECK: &str = "inquisitor check warm.csv --unit Cel --accuracy 0.3 --quiet --min 2 --max 20 ${INQUISITOR_SERVER:+--server $INQUISITOR_SERVER}";

fn desk() -> Desk {
    let desk = Desk::new();
    desk.write("warm.csv", WARM.replace(",b,", ",a,"));
    desk
}

#[test]
fn a_pdf_is_tied_to_its_bundle() {
    let desk = desk();
    desk.ok(&format!(
        "{CHECK} --report plain.pdf --bundle one.pdf; {CHECK} --bundle other.pdf; {CHECK} --bundle other.pdf"
    ));
    desk.says("inquisitor verify one.pdf", "This PDF is the compliance_report.pdf");
    desk.says("inquisitor verify one.pdf plain.pdf one.pdf", "plain.pdf is the compliance_report.pdf");
    desk.fails("inquisitor verify other.pdf plain.pdf", "plain.pdf: it is not a report of this finding");
    desk.fails("inquisitor verify plain.pdf", "this PDF has no bundle attached");
    desk.fails(
        "(cat one.pdf; echo '2 0 obj') > more.pdf; inquisitor verify more.pdf",
        "something besides the bundle was appended",
    );
    desk.fails(
        "LC_ALL=C sed '1s/1.7/1.6/' one.pdf > edited.pdf; inquisitor verify edited.pdf",
        "This PDF: it is not a report",
    );
}

#[test]
fn another_reader_of_pdf_files_finds_the_text_and_the_bundle() {
    needs(&[Need::Poppler]);
    let desk = desk();
    desk.ok(&format!("{CHECK} --report plain.pdf --bundle one.pdf"));
    assert_eq!(desk.ok("pdftotext one.pdf - 2>&1"), desk.ok("pdftotext plain.pdf -"));
    desk.says(
        "pdfdetach -saveall one.pdf; test -s finding.json; inquisitor verify bundle.tar one.pdf",
        "AGREES",
    );
}

/// The URL of `openssl ts`, whose certificate `tsa.pem` has a key of this kind and is issued below `root.pem`.
/// As at many public authorities, the certificate between the two states no usage.
fn authority(desk: &Desk, key: &str, digest: &str) -> String {
    desk.write("tsa.cnf", format!("[req]\ndistinguished_name = req\n[tsa]\ndefault_tsa = own\n[own]\nserial = serial\nsigner_cert = tsa.pem\nsigner_key = tsa.key\ncerts = between.pem\nsigner_digest = {digest}\nclock_precision_digits = 3\ndefault_policy = 1.2.3\ndigests = sha256\n"));
    let new = |name| {
        format!(
            "openssl req -x509 -config tsa.cnf -nodes -newkey {key} -{digest} -subj /CN={name} -keyout {name}.key -out {name}.pem"
        )
    };
    let issued = "-CA between.pem -CAkey between.key -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=critical,timeStamping";
    desk.ok(&format!(
        "{} -addext basicConstraints=CA:TRUE; {} -CA root.pem -CAkey root.key -addext basicConstraints=CA:TRUE; {}; {} {issued}",
        new("root"),
        new("between"),
        new("stranger") + " -addext basicConstraints=CA:TRUE",
        new("tsa")
    ));
    let folder = desk.path("");
    let address = device(move |stream| {
        let mut request = BufReader::new(&*stream);
        let head: Vec<String> =
            request.by_ref().lines().map_while(|line| line.ok().filter(|line| !line.is_empty())).collect();
        assert!(head.contains(&"authorization: Basic bGFiOnBAc3M=".to_owned()), "{head:?}");
        let length =
            head.iter().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
        std::io::copy(&mut request.take(length.unwrap()), &mut std::fs::File::create(folder.join("query"))?)?;
        let reply = Command::new("openssl")
            .args("ts -reply -config tsa.cnf -queryfile query".split(' '))
            .current_dir(&folder)
            .output()?
            .stdout;
        stream.write_all(
            &[format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", reply.len()).as_bytes(), &reply]
                .concat(),
        )
    });
    format!("http://lab:p%40ss@{address}/")
}

#[test]
fn a_time_stamp_counts_only_with_the_auditors_certificate() {
    needs(&[Need::OpenSsl]);
    for (key, digest, is_on_host) in [
        ("rsa:2048", "sha256", false),
        ("ec -pkeyopt ec_paramgen_curve:P-256", "sha256", true),
        ("ec -pkeyopt ec_paramgen_curve:P-384", "sha512", false),
    ] {
        let mut desk = desk();
        let url = authority(&desk, key, digest);
        desk.fails(
            &format!("{CHECK} --bundle bare.tar; inquisitor verify bare.tar --timestamp-cert root.pem"),
            "Not checked",
        );
        let server = is_on_host.then(|| Server::with(&["--timestamp-url", &url]));
        match &server {
            Some(server) => desk.use_host(server),
            None => desk.set("TIMESTAMP_URL", url),
        }
        desk.ok(&format!("{CHECK} --bundle a.tar; {CHECK} --bundle b.pdf; tar xf a.tar; openssl ts -verify -data checkpoint.txt -in checkpoint.tsr -CAfile root.pem"));
        desk.says("inquisitor verify a.tar", "The time stamp of 20");
        desk.says("inquisitor verify a.tar --timestamp-cert root.pem", "The finding existed by 20");
        desk.says("inquisitor verify b.pdf --timestamp-cert tsa.pem", "The finding existed by 20");
        desk.fails("inquisitor verify a.tar --timestamp-cert stranger.pem", "does not vouch");

        let mut members = Members::read(&desk.path("a.tar"));
        assert_eq!(
            members.clone().verified_anew()["differences"][0]["message"],
            "it is no time stamp of checkpoint.txt"
        );
        let mut stamp = members.0["checkpoint.tsr"].clone();
        *stamp.last_mut().unwrap() ^= 1;
        members.rewrite("checkpoint.tsr", stamp);
        members.write(&desk.path("a.tar"));
        desk.fails("inquisitor verify a.tar --timestamp-cert root.pem", "its signature is wrong");
        desk.fails(&format!("rm tsa.key; {CHECK} --bundle c.tar"), "gave no time stamp");
    }
}

#[test]
fn an_endless_answer_of_an_authority_is_refused() {
    let address = device(|stream| {
        BufReader::new(&*stream).read_line(&mut String::new())?;
        stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
        std::io::copy(&mut std::io::repeat(0), stream).map(drop)
    });
    desk()
        .fails(&format!("{CHECK} --bundle a.tar --timestamp-url http://{address}"), "more than 65536 bytes");
}

#[test]
fn a_mistyped_authority_is_refused_before_the_run() {
    let desk = desk();
    desk.fails(
        &format!("{CHECK} --bundle a.tar --timestamp-url tsa > answer"),
        "--timestamp-url is not an HTTP",
    );
    desk.ok("test ! -s answer");
}

#[test]
fn a_time_stamp_with_an_unknown_algorithm_cannot_be_checked() {
    needs(&[Need::OpenSsl]);
    for (key, digest) in [("ec -pkeyopt ec_paramgen_curve:P-521", "sha512"), ("rsa:2048", "sha224")] {
        let desk = desk();
        desk.ok(&format!("{CHECK} --bundle a.tar --timestamp-url {}", authority(&desk, key, digest)));
        let said = desk.ok("inquisitor verify a.tar --timestamp-cert root.pem || echo exit $?");
        assert!(
            said.contains("The time stamp, because it uses an algorithm") && said.ends_with("exit 3"),
            "{said}"
        );
    }
}
