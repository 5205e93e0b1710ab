//! What a world with people adds around the host: an SMS gateway, a monitor of heartbeats, and a disk.

use bytes::Bytes;
use http::{Request, Response};
use inquisitor_executor::{NoRoom, Storage, Work};
use inquisitor_net::http::{Destination, Exchange, Transport};
use inquisitor_values::TenantName;

use super::manifest::MONITOR;
use super::surroundings::Surroundings;
use super::world::People;

impl Surroundings {
    fn people(&self) -> &People {
        self.world.people.as_ref().unwrap()
    }

    /// Returns the status with which the gateway answers.
    fn take_message(&self, text: String) -> u16 {
        let time = self.time();
        let people = self.people();
        if people.gateway_down.iter().any(|down| down.contains(&time)) {
            return 503;
        }
        if text.chars().count() > people.longest_message
            || (people.refuses_silences && text.contains("no reading"))
        {
            return 400;
        }
        self.heard.lock().unwrap().messages.push((time, text));
        200
    }
}

impl Transport for Surroundings {
    fn send(&self, to: Destination, request: Request<Bytes>, _: usize) -> Exchange<'_> {
        let mut status = 200;
        if to.authority == MONITOR {
            self.heard.lock().unwrap().heartbeats.push(self.time());
        } else {
            status = self.take_message(String::from_utf8(request.into_body().into()).unwrap());
        }
        Box::pin(async move { Ok(Response::builder().status(status).body(Vec::new()).unwrap()) })
    }
}

impl Storage for Surroundings {
    fn is_full(&self, work: Work) -> bool {
        match work {
            Work::Watch => self.people().disk_full.iter().any(|full| full.contains(&self.time())),
            Work::Once => self.is_low(),
        }
    }

    fn is_low(&self) -> bool {
        let people = self.people();
        people.disk_low.iter().chain(&people.disk_full).any(|low| low.contains(&self.time()))
    }

    fn admit(&self, _: &TenantName, _: u64, _: Work) -> Result<(), NoRoom> {
        Ok(())
    }
}
