//! The fields of forms, and their HTML.

use askama::Template;
use inquisitor_access::gate::Action;

use super::values::{Form, GRANT, REASON};
use crate::frame::Frame;

pub(crate) struct Field {
    pub(crate) name: String,
    pub(super) label: String,
    hint: String,
    pub(crate) kind: Kind,
    is_required: bool,
}

pub(crate) enum Kind {
    Text,
    Password,
    Date,
    Lines,
    Checkbox,
    /// A field that offers a fixed list of values. Each pair is a value and its label.
    Choice(Vec<(String, String)>),
    /// A choice of usual limits.
    Presets(Vec<Preset>),
    /// A file to upload.
    File,
}

/// The usual limits of one kind of storage, in °C.
#[derive(Clone, Copy)]
pub(crate) struct Preset {
    pub(crate) name: &'static str,
    pub(crate) min: f64,
    pub(crate) max: f64,
    /// The suggested time for an open door. It is empty if none is suggested.
    pub(crate) door: &'static str,
    /// How far an open door may take the temperature.
    pub(crate) reach: Option<f64>,
}

impl Field {
    pub(crate) fn new(name: &str, label: &str, hint: &str) -> Self {
        Self {
            name: name.to_owned(),
            label: label.to_owned(),
            hint: hint.to_owned(),
            kind: Kind::Text,
            is_required: false,
        }
    }

    pub(crate) fn of(self, kind: Kind) -> Self {
        Self { kind, ..self }
    }

    pub(crate) fn choice(
        self,
        choices: impl IntoIterator<Item = (impl Into<String>, impl Into<String>)>,
    ) -> Self {
        self.of(Kind::Choice(
            choices.into_iter().map(|(value, words)| (value.into(), words.into())).collect(),
        ))
    }

    pub(crate) fn required(self, is_required: bool) -> Self {
        Self { is_required, ..self }
    }

    /// Returns the checkbox with which a host-wide administrator adds the form's server addresses to the
    /// tenant's policy. It is ticked by default.
    pub(crate) fn grant(frame: &Frame, form: &mut Form) -> Option<Self> {
        form.suggest(GRANT, "on");
        let field = Self::new(
            GRANT,
            "Allow connections to this server",
            "Adds it to the tenant’s policy if it is missing",
        );
        if frame.may(Action::TenantManage) { Some(field.of(Kind::Checkbox)) } else { None }
    }

    /// Returns the field for the reason of a change. See [`Form::with_reason`].
    pub(crate) fn reason(is_required: bool) -> Self {
        Self::new(REASON, "Reason for the change", "The audit trail shows it").required(is_required)
    }

    pub(crate) fn certificates() -> Self {
        Self::new(
            "certificates",
            "Certificate",
            "Of a private server or its certificate authority, in PEM. Empty: the public ones",
        )
        .of(Kind::Lines)
    }

    fn input_type(&self) -> &'static str {
        match self.kind {
            Kind::Password => "password",
            Kind::Date => "date",
            Kind::File => "file",
            _ => "text",
        }
    }
}

/// A group of fields with a heading.
pub(crate) struct Group {
    pub(crate) heading: &'static str,
    pub(crate) fields: Vec<Field>,
    /// Whether the group is collapsed until the reader opens it. A group that has values is always shown
    /// open.
    pub(crate) is_folded: bool,
}

impl Group {
    pub(crate) fn open(heading: &'static str, fields: impl IntoIterator<Item = Field>) -> Self {
        Self { heading, fields: fields.into_iter().collect(), is_folded: false }
    }

    pub(crate) fn folded(heading: &'static str, fields: impl IntoIterator<Item = Field>) -> Self {
        Self { is_folded: true, ..Self::open(heading, fields) }
    }

    pub(crate) fn html<'a>(&'a self, form: &'a Form) -> Inputs<'a> {
        Inputs {
            group: self,
            form,
            has_values: self.fields.iter().any(|field| form.filled(&field.name).is_some()),
        }
    }
}

#[derive(Template)]
#[template(path = "form/inputs.html")]
pub(crate) struct Inputs<'a> {
    group: &'a Group,
    form: &'a Form,
    has_values: bool,
}

impl askama::filters::HtmlSafe for Inputs<'_> {}
