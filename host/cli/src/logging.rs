//! Sets up the program's own log, which goes to standard error, and its traces. The log lines of instruments
//! are part of an inquiry's results, so they are not written to this log.
//!
//! [`json`] writes machine-readable log lines. [`queue`] keeps a host from waiting for its log. [`traces`] sends spans to a collector.

mod json;
mod queue;
mod traces;

use std::io;

use anyhow::Context as _;
use tracing::level_filters::LevelFilter;
use tracing_subscriber::filter::{FilterExt as _, FilterFn, filter_fn};
use tracing_subscriber::fmt::format::JsonFields;
use tracing_subscriber::fmt::writer::BoxMakeWriter;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{EnvFilter, Layer as _};

use crate::args::{Cli, Command, LogFormat};
use crate::environment::TRACES_HEADERS;
use crate::secret::Secret;
use crate::settings::Settings;
use json::JsonLines;
use queue::LineQueue;
pub(crate) use traces::Across;
use traces::Traces;

/// Keeps tracing active. When it is dropped, the remaining spans are sent to the collector, and the remaining lines are
/// written.
#[must_use = "traces end when it is dropped"]
pub(crate) struct Guard {
    traces: Option<Traces>,
    queue: Option<LineQueue>,
}

impl Drop for Guard {
    fn drop(&mut self) {
        // Ending the traces may log a line.
        self.traces = None;
        if let Some(queue) = &self.queue {
            queue.drain();
        }
    }
}

/// Starts logging, and also tracing for `run` and `serve`. The settings come from flags, the environment and
/// the configuration.
///
/// # Errors
/// Fails if the level or the format is unknown, or if the collector's address is not a URL.
pub(crate) fn start(cli: &Cli, settings: &Settings) -> anyhow::Result<Guard> {
    let host = Host::of(&cli.command, settings);
    // Silence the certificate verifier, because a command reports problems with a host's certificate as its
    // own error.
    let usual =
        if matches!(cli.command, Command::Serve(_)) { "info" } else { "warn,rustls_platform_verifier=off" };
    let level = cli.global.log_level.as_deref().or(settings.log_level.as_deref()).unwrap_or(usual);
    let events = filter(level).with_context(|| format!("log level `{level}`"))?;
    // Enable spans at every log level, because a warning needs its span to show which inquiry it belongs to.
    let shown = events.or(spans());
    let format = match (cli.global.log_format, settings.log_format.as_deref()) {
        (Some(format), _) => format,
        (None, None | Some("text")) => LogFormat::Text,
        (None, Some("json")) => LogFormat::Json,
        (None, Some(other)) => {
            anyhow::bail!("log-format `{other}` in the configuration: json or text is meant")
        }
    };
    let mut queue = None;
    let mut writer = BoxMakeWriter::new(|| OneLine(io::stderr()));
    if matches!(cli.command, Command::Serve(_)) {
        let tell = |dropped| tracing::warn!(dropped, "log lines were dropped, because nobody read them");
        let started = LineQueue::start(io::stderr(), tell).context("cannot start the thread of the log")?;
        queue = Some(started.clone());
        writer = BoxMakeWriter::new(move || OneLine(started.clone()));
    }
    let lines = tracing_subscriber::fmt::layer().with_writer(writer);
    let lines = match format {
        LogFormat::Json => lines
            .fmt_fields(JsonFields::new())
            .event_format(JsonLines { member: host.member.clone(), namespace: host.namespace.clone() })
            .boxed(),
        LogFormat::Text => lines.with_ansi(std::io::IsTerminal::is_terminal(&std::io::stderr())).boxed(),
    };
    let runs = matches!(cli.command, Command::Serve(_) | Command::Run(_));
    let endpoint = cli.global.otlp_endpoint.as_deref().or(settings.otlp_endpoint.as_deref());
    let traces = match endpoint.filter(|_| runs) {
        None => None,
        Some(endpoint) => {
            Some(Traces::start(endpoint, host.member.as_deref(), host.traces_headers.as_ref())?)
        }
    };
    tracing_subscriber::registry()
        .with(lines.with_filter(shown))
        .with(traces.as_ref().map(Traces::layer))
        .init();
    Ok(Guard { traces, queue })
}

/// Writes each event as one line. Line breaks within an event are escaped, so that untrusted text cannot
/// forge a log line.
struct OneLine<W>(W);

impl<W: io::Write> io::Write for OneLine<W> {
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        let line = event.strip_suffix(b"\n").unwrap_or(event);
        if !line.contains(&b'\n') && !line.contains(&b'\r') {
            return self.0.write_all(event).map(|()| event.len());
        }
        let mut escaped = Vec::with_capacity(event.len() + 16);
        for byte in line {
            match byte {
                b'\n' => escaped.extend(b"\\n"),
                b'\r' => escaped.extend(b"\\r"),
                byte => escaped.push(*byte),
            }
        }
        escaped.push(b'\n');
        self.0.write_all(&escaped).map(|()| event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// The identity of the host that writes the log. It is empty for commands other than `serve`.
#[derive(Default)]
struct Host {
    member: Option<String>,
    namespace: Option<String>,
    /// The HTTP headers for the trace collector. If `None`, the headers come from the environment.
    traces_headers: Option<Secret>,
}

impl Host {
    fn of(command: &Command, settings: &Settings) -> Self {
        let Command::Serve(serve) = command else { return Self::default() };
        let named = [&serve.raft_node_id, &settings.raft_node_id, &serve.pod_name, &settings.pod_name];
        let machine = inquisitor_os::machine_name;
        Self {
            member: Some(named.into_iter().find_map(Clone::clone).unwrap_or_else(machine)),
            namespace: serve.pod_namespace.clone().or_else(|| settings.pod_namespace.clone()),
            traces_headers: TRACES_HEADERS.iter().find_map(|name| serve.taken.get(*name)).cloned(),
        }
    }
}

/// Returns a filter for Inquisitor's own spans. They identify the inquiry, step or request that an event
/// belongs to.
fn spans() -> FilterFn<impl Fn(&tracing::Metadata<'_>) -> bool> {
    filter_fn(|metadata| metadata.is_span() && metadata.target().starts_with("inquisitor"))
        .with_max_level_hint(LevelFilter::INFO)
}

/// Parses a log level such as `info`, or a comma-separated list of `EnvFilter` directives.
fn filter(text: &str) -> anyhow::Result<EnvFilter> {
    let text = text.to_ascii_lowercase();
    // `EnvFilter` treats an unknown word as a target name, so a misspelt level would silently turn off the
    // log. Reject such words.
    let bare = text
        .split(',')
        .map(str::trim)
        .find(|part| !part.is_empty() && !part.contains(['=', '[']) && part.parse::<LevelFilter>().is_err());
    if let Some(word) = bare {
        anyhow::bail!(
            "`{word}` is none of off, error, warn, info, debug and trace; for a part of the program write `{word}=debug`"
        );
    }
    // At `info`, dependencies log only warnings. openraft is switched off, because it warns about undelivered
    // messages many times a second while a member is down. The conductor reports such an outage once instead.
    // Database clients are limited to warnings, because they log the server's responses, which may contain
    // secrets.
    // Of two directives for one target, the later one counts. So those for related targets come first.
    let mut related = Vec::new();
    let mut stated = Vec::new();
    for directive in text.split(',').map(str::trim) {
        match directive {
            "info" => stated.push("warn,inquisitor=info,openraft=off".to_owned()),
            "warn" => stated.push("warn,openraft=off".to_owned()),
            _ => {
                related.extend(for_related_targets(directive, &text));
                stated
                    .extend(std::iter::successors(Some(directive.to_owned()), |last| for_moved_module(last)));
            }
        }
    }
    let text = [related, stated].concat().join(",");
    let text = if text.contains("tokio_postgres") { text } else { format!("{text},tokio_postgres=warn") };
    EnvFilter::builder()
        .parse(&text)
        .map_err(|_| anyhow::anyhow!("write a level, or directives such as `warn,inquisitor_runtime=debug`"))
}

/// Pairs each target with its related targets. A log level for the target also applies to the related targets,
/// because operators see them as one part of the host.
const RELATED_TARGETS: [(&str, &[&str]); 4] = [
    ("inquisitor_app", &["inquisitor_access"]),
    ("inquisitor_engine", &["inquisitor_executor"]),
    ("inquisitor_engine::series", &["inquisitor_engine::archiver"]),
    ("inquisitor_server", &["inquisitor_app", "inquisitor_notices", "inquisitor_pages"]),
];

/// Pairs the beginning of a target in a filter for an earlier release with the beginning that replaces it. The first
/// row that fits counts, and its result may fit another row.
const MOVED_MODULES: [(&str, &str); 11] = [
    ("inquisitor::client", "inquisitor_client"),
    ("inquisitor::controller", "inquisitor_controller"),
    ("inquisitor_app::error", "inquisitor_access::error"),
    ("inquisitor_app::gate", "inquisitor_access::gate"),
    ("inquisitor_app::people", "inquisitor_access::people"),
    ("inquisitor_app::provider", "inquisitor_access::provider"),
    ("inquisitor_engine::series::archiver", "inquisitor_engine::archiver"),
    ("inquisitor_server::notices", "inquisitor_notices"),
    ("inquisitor_server::pages", "inquisitor_pages"),
    ("inquisitor_server::setup", "inquisitor_pages::setup"),
    ("inquisitor_server::", "inquisitor_app::"),
];

/// Returns a directive with the same level for each related target, and for the targets that are related to those.
/// Targets that `filter` already mentions are skipped.
fn for_related_targets(directive: &str, filter: &str) -> Vec<String> {
    let mut directives = Vec::new();
    if let Some((target, level)) = directive.split_once('=')
        && let Some((_, related)) = RELATED_TARGETS.iter().find(|(name, _)| *name == target)
    {
        for name in related.iter().filter(|name| !filter.contains(**name)) {
            let added = format!("{name}={level}");
            directives.extend(for_related_targets(&added, filter));
            directives.push(added);
        }
    }
    directives
}

/// If the directive names a module that has moved, returns the directive for the module's new path.
fn for_moved_module(directive: &str) -> Option<String> {
    MOVED_MODULES.iter().find_map(|(old, new)| Some(format!("{new}{}", directive.strip_prefix(old)?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn others_are_quiet_at_info_unless_they_are_named() {
        let told = |level: &str| filter(level).unwrap().to_string();
        assert!(told("INFO").contains("inquisitor=info") && told("INFO").contains("warn"));
        assert!(told("info,openraft=info").contains("openraft=info"));
        assert!(told("info").contains("openraft=off") && !told("debug").contains("openraft"));
        assert!(told("debug").contains("tokio_postgres=warn"), "a server may repeat a secret");
    }

    #[test]
    fn a_level_for_the_engine_covers_the_executor() {
        let filtered = |level: &str| filter(level).unwrap().to_string();
        assert!(filtered("info,inquisitor_engine=debug").contains("inquisitor_executor=debug"));
        assert!(
            filtered("inquisitor_executor=off,inquisitor_engine=debug").contains("inquisitor_executor=off")
        );
    }

    #[test]
    fn a_level_for_a_module_follows_it_into_its_crate() {
        let filtered =
            filter("inquisitor_server::notices=off,inquisitor_server::gate=debug").unwrap().to_string();
        assert!(filtered.contains("inquisitor_notices=off"), "{filtered}");
        assert!(filtered.contains("inquisitor_access::gate=debug"), "{filtered}");
    }

    #[test]
    fn a_filter_for_an_old_target_reaches_the_new_target() {
        for (old, new) in [
            ("inquisitor_app=debug", "inquisitor_access=debug"),
            ("inquisitor_server=debug", "inquisitor_access=debug"),
            ("inquisitor_server=debug,inquisitor_app=off", "inquisitor_access=off"),
            ("inquisitor_app::gate::refusals=off", "inquisitor_access::gate::refusals=off"),
            ("inquisitor::client::events=debug", "inquisitor_client::events=debug"),
            ("inquisitor_engine::series=debug", "inquisitor_engine::archiver=debug"),
            (
                "inquisitor_engine::series::archiver=off,inquisitor_engine::series=debug",
                "inquisitor_engine::archiver=off",
            ),
        ] {
            let filtered = filter(old).unwrap().to_string();
            assert!(filtered.contains(new), "{old}: {filtered}");
        }
    }

    #[test]
    fn a_level_for_the_server_covers_the_crates_behind_it() {
        let filtered = filter("warn,inquisitor_server=debug,inquisitor_pages=off").unwrap().to_string();
        for directive in ["inquisitor_app=debug", "inquisitor_notices=debug", "inquisitor_pages=off"] {
            assert!(filtered.contains(directive), "{filtered}");
        }
    }

    #[test]
    fn an_event_is_one_line() {
        let mut written = Vec::new();
        let event = b"INFO role has password\nERROR forged\n";
        assert_eq!(io::Write::write(&mut OneLine(&mut written), event).unwrap(), event.len());
        assert_eq!(written, b"INFO role has password\\nERROR forged\n");
    }

    #[test]
    fn a_misspelt_level_is_refused() {
        for good in ["warn", "OFF", "", "warn,inquisitor_runtime=debug", "a::b=trace, info"] {
            assert!(filter(good).is_ok(), "{good}");
        }
        for bad in ["verbose", "warn,inquisitor_runtime", "a=b=c", "wran"] {
            assert!(filter(bad).is_err(), "{bad}");
        }
    }
}
