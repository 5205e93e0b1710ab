//! The pages of a cluster. The tests in `tests/browser` look at those of one host.

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::http::{self, Request};
use inquisitor_tests::server::{API_KEY, PATIENCE};

#[test]
fn every_member_takes_the_cookie_and_says_what_it_cannot_know() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let (follower, other) = ((leader + 1) % 3, (leader + 2) % 3);
    let form = format!("key={API_KEY}");
    let sign_in = Request {
        method: "POST",
        path: "/sign-in",
        headers: &[("origin", "https://lab.example"), ("sec-fetch-site", "same-origin")],
        body: form.as_bytes(),
    };
    let signed_in = http::ask(cluster.address(other), &sign_in, PATIENCE).unwrap();
    let (cookie, flags) = signed_in.header("set-cookie").unwrap().split_once("; ").unwrap();
    assert_eq!(flags, "Path=/; HttpOnly; SameSite=Lax; Secure");
    let shows = |cluster: &Cluster, member, path, text: &str| {
        cluster.until(text, || {
            let page =
                http::ask(cluster.address(member), &Request::get(path).with(&[("cookie", cookie)]), PATIENCE)
                    .ok()?;
            (page.status == 200 && String::from_utf8_lossy(&page.body).contains(text)).then_some(())
        });
    };

    cluster.kill(other);
    shows(&cluster, leader, "/host", &format!("the member {} does not answer", cluster.name(other)));
    shows(&cluster, follower, "/host", "This member does not lead");
    cluster.kill(leader);
    shows(&cluster, follower, "/", "This member reaches no majority");
}
