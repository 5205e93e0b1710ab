//! The plan that watches a world.

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_values::Digest;

use super::world::{BOUND, Delivery, MAX_GAP, Probes, World};

/// The ids of the instruments. The first is the probe of the watched fridge.
pub(super) const PROBE: &str = "probe";
pub(super) const NEIGHBOUR: &str = "neighbour";
pub(super) const LIAR: &str = "liar";
/// The addresses of the SMS gateway and of the monitor. Nothing connects to them, because the world stands in.
pub(super) const GATEWAY: &str = "gateway.invalid:80";
pub(super) const MONITOR: &str = "monitor.invalid:80";

/// Returns the plan after this many edits.
pub(super) fn plan(world: &World, blob: &Digest, edits: usize) -> Plan {
    let (others, subject, arbitration) = match world.probes {
        Probes::One | Probes::TwoChannels => (vec![], "each_instrument", ""),
        Probes::WithNeighbour => (vec![NEIGHBOUR], "each_instrument", ""),
        Probes::ThreeWithLiar => (vec!["second", LIAR], "consensus", "arbitration: { max_faulty: 1 }\n"),
    };
    let mut sections = String::new();
    for id in others {
        sections += &format!("  - {{ type: gone, id: {id}, probeInterval: 1min }}\n");
    }
    let max = if world.edits_move_limit { 8 + edits % 2 } else { 8 };
    let mut alarm = String::new();
    if world.delay > 0 || world.people.is_some() {
        alarm = format!(", alarm: {{ delay: {}s }}", world.delay);
    }
    let mut notify = String::new();
    if let Some(people) = &world.people {
        alarm += &format!(", allow: [{{ up_to: {BOUND}, per_excursion: 1min }}]");
        let body = "'{{status}}{{text}}', headers: { Content-Type: text/plain }";
        notify = format!(
            "notify: [{{ url: 'http://{GATEWAY}/', max_length: {}, body: {body} }}]",
            people.longest_message
        );
    }
    sections += &format!(
        "requirements: [{{ id: cold, quantity: t, unit: Cel, of: {subject}, min: 2, max: {max}, max_gap: {MAX_GAP}s{alarm} }}]\n\
         {arbitration}alarms: {{ {notify} }}\nexecution: {{ history: 32 }}\n"
    );
    if world.has_glitches {
        sections += "falsification: { axioms: [{ quantity: t, unit: Cel, min: -50, max: 100 }] }\n";
    }
    if world.has_periods {
        sections += "period: day\ntime_zone: UTC\nreporting: { artifacts: [{ type: executive_summary }] }";
    }
    let mut plan = inquisitor_testing::plan(", probeInterval: 1min", &sections);
    plan.manifest_id = format!("world-{}", world.seed);
    for (id, instrument) in plan.instruments.iter_mut() {
        instrument.digest.clone_from(blob);
        match world.delivery {
            Delivery::Polled => {}
            Delivery::Pushed => {
                instrument.only_reads_rows = true;
                instrument.parameters.insert("where".to_owned(), serde_json::json!({ "sensor": id }));
                instrument.source = Some(Substrate::Push { parameters: Default::default() });
            }
            // Nothing connects to this address, because the world stands in for the instrument and its source.
            Delivery::Logged { .. } => {
                let url = format!("http://logger.invalid/{id}");
                instrument.source = Some(Substrate::Api { url, parameters: Default::default() });
            }
        }
    }
    plan
}
