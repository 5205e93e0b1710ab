//! The messages of an MQTT broker. Each message is a row.

mod client;

use async_trait::async_trait;
use inquisitor_journal::Failure;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Substrate;

use self::client::Client;
use crate::connector::{Connector, Kind, Output, Registration};
use crate::context::Context;
use crate::shared::broker::{Listeners, Topics, listen};

#[derive(Default)]
struct Mqtt(Listeners);

inventory::submit!(Registration::of::<Mqtt>());

#[async_trait]
impl Connector for Mqtt {
    fn kind() -> Kind {
        Kind::Stream(&["mqtt", "mqtts"])
    }

    fn check(source: &Substrate) -> Result<(), Vec<ParameterProblem>> {
        Topics::new(source.parameters()).map(drop)
    }

    async fn read(&self, context: &mut Context<'_>) -> Result<Output, Failure> {
        listen::<Client>(context, &self.0).await
    }

    fn acknowledge(&self, inquiry: &str, step: usize) {
        self.0.acknowledge(inquiry, step);
    }

    fn behind(&self, inquiry: &str) -> Vec<usize> {
        self.0.behind(inquiry)
    }

    fn forget(&self, inquiry: &str) {
        self.0.close(inquiry);
    }
}
