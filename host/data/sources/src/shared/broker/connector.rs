//! The connector for any broker whose client implements [`Protocol`].

use std::marker::PhantomData;

use async_trait::async_trait;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Substrate;
use inquisitor_values::{Failure, InquiryId};

use super::listen::{listen, settings};
use super::listener::Listeners;
use super::parameters::Topics;
use super::protocol::Protocol;
use super::session::delete_session;
use crate::connector::{Connector, Kind, LeftSession, Output};
use crate::context::{Context, Leaving};
use crate::failure::ReadError;

pub(crate) struct Broker<P> {
    listeners: Listeners,
    protocol: PhantomData<fn() -> P>,
}

impl<P> Default for Broker<P> {
    fn default() -> Self {
        Self { listeners: Listeners::default(), protocol: PhantomData }
    }
}

#[async_trait]
impl<P: Protocol> Connector for Broker<P> {
    fn kind() -> Kind {
        Kind::Stream(P::SCHEMES)
    }

    fn check(source: &Substrate) -> Result<(), Vec<ParameterProblem>> {
        Topics::of_source(source.parameters(), P::PARAMETERS, None).map(drop)
    }

    async fn read(&self, context: &mut Context<'_>) -> Result<Output, ReadError> {
        listen::<P>(context, &self.listeners).await
    }

    fn acknowledge(&self, inquiry: &InquiryId, step: usize) {
        self.listeners.acknowledge(inquiry, step);
    }

    fn behind(&self, inquiry: &InquiryId) -> Vec<usize> {
        self.listeners.behind(inquiry)
    }

    fn leave(&self, inquiry: &InquiryId, leaving: Leaving) {
        self.listeners.leave(inquiry, leaving);
    }

    fn pass_on(&self, from: (&InquiryId, usize), to: (&InquiryId, usize)) {
        self.listeners.pass_on(from, to);
    }

    async fn end(&self, inquiry: &InquiryId) -> Vec<LeftSession> {
        self.listeners.end::<P>(inquiry).await
    }

    async fn delete_session(&self, context: &mut Context<'_>, client_id: &str) -> Result<(), Failure> {
        let (endpoint, asked) = settings::<P>(context)?;
        delete_session::<P>(&endpoint, &asked, client_id).await
    }

    fn forget(&self, inquiry: &InquiryId) {
        self.listeners.close(inquiry);
    }
}
