//! One field of an object: its `#[field(…)]` attribute, and the code that describes and reads it.

use proc_macro2::TokenStream;
use quote::quote;
use syn::ext::IdentExt;
use syn::meta::ParseNestedMeta;
use syn::{Error, Expr, GenericArgument, Ident, LitStr, PathArguments, Result, Token, Type, parse_quote};

use crate::syntax::{constant_name, description, for_each_setting};

/// A field of a struct or of a variant.
pub(crate) struct Field {
    pub(crate) ident: Ident,
    pub(crate) role: Role,
}

/// How a field of the Rust type is written in a manifest.
pub(crate) enum Role {
    /// The field is written as one named field.
    Named(Box<NamedField>),
    /// The fields of the type `written` appear directly in the enclosing object.
    Flattened { written: Box<Type>, is_option: bool },
    /// The field is written as any number of fields whose names the manifest's author chooses. Their values
    /// have this type.
    Rest(Box<Type>),
    /// The field cannot be written in a manifest.
    Skipped,
}

pub(crate) struct NamedField {
    pub(crate) name: String,
    pub(crate) after: Option<Ident>,
    pub(crate) is_sign: bool,
    about: String,
    /// An expression whose value implements the trait `ValueKind`.
    kind: Expr,
    /// The type that `kind` reads.
    value_type: Type,
    if_missing: IfMissing,
}

/// What happens if a field is missing or unreadable.
enum IfMissing {
    /// The field is optional, and becomes `None`.
    None,
    /// The field is optional, and gets this value.
    Default(Expr),
    /// The field is required. It gets this placeholder value, so that the rest of the object can still be
    /// checked.
    Placeholder(Expr),
    /// The field is required, and the whole object is unreadable without it.
    NoObject,
}

/// The settings of `#[field(…)]` as they are written.
#[derive(Default)]
struct Settings {
    count: usize,
    name: Option<LitStr>,
    about: Option<LitStr>,
    value: Option<Expr>,
    after: Option<Ident>,
    is_sign: bool,
    if_missing: Option<IfMissing>,
    /// Set by `flatten`, `rest` and `skip`.
    role: Option<Role>,
}

impl Settings {
    fn parse(field: &syn::Field) -> Result<Self> {
        let mut settings = Self::default();
        for_each_setting(&field.attrs, "field", |name, setting| {
            settings.count += 1;
            match name {
                "name" => settings.name = Some(setting.value()?.parse()?),
                "about" => settings.about = Some(setting.value()?.parse()?),
                "value" => settings.value = Some(setting.value()?.parse()?),
                "after" => settings.after = Some(setting.value()?.parse()?),
                "sign" => settings.is_sign = true,
                "default" | "placeholder" if settings.if_missing.is_some() => {
                    return Err(setting.error("give only one of `default` and `placeholder`"));
                }
                "default" => settings.if_missing = Some(IfMissing::Default(value_or_default(setting)?)),
                "placeholder" => {
                    settings.if_missing = Some(IfMissing::Placeholder(value_or_default(setting)?));
                }
                "flatten" => settings.role = Some(flattened(setting, &field.ty)?),
                "rest" => settings.role = Some(Role::Rest(setting.value()?.parse()?)),
                "skip" => settings.role = Some(Role::Skipped),
                _ => return Err(setting.error("unknown setting of a field")),
            }
            Ok(())
        })?;
        Ok(settings)
    }
}

impl Field {
    pub(crate) fn parse(field: &syn::Field) -> Result<Self> {
        let Some(ident) = field.ident.clone() else {
            return Err(Error::new_spanned(field, "a declared field needs a name"));
        };
        let settings = Settings::parse(field)?;
        if let Some(role) = settings.role {
            if settings.count > 1 {
                return Err(Error::new_spanned(ident, "`flatten`, `rest` and `skip` take no other setting"));
            }
            return Ok(Self { ident, role });
        }
        let (if_missing, value_type) = match (settings.if_missing, type_in_option(&field.ty)) {
            (Some(if_missing), _) => (if_missing, &field.ty),
            (None, Some(inner)) => (IfMissing::None, inner),
            (None, None) => (IfMissing::NoObject, &field.ty),
        };
        let named = NamedField {
            name: match settings.name {
                Some(name) => name.value(),
                None => ident.unraw().to_string(),
            },
            about: match settings.about {
                Some(about) => about.value(),
                None => description(&ident, &field.attrs)?,
            },
            after: settings.after,
            is_sign: settings.is_sign,
            kind: settings.value.unwrap_or_else(|| parse_quote!(crate::declare::declared())),
            value_type: value_type.clone(),
            if_missing,
        };
        Ok(Self { ident, role: Role::Named(Box::new(named)) })
    }

    pub(crate) fn named(&self) -> Option<&NamedField> {
        match &self.role {
            Role::Named(named) => Some(named),
            _ => None,
        }
    }

    /// Generates a statement that adds this field to the shape in the variable `object`.
    pub(crate) fn describe(&self) -> TokenStream {
        match &self.role {
            Role::Named(named) => {
                let NamedField { about, kind, value_type, if_missing, .. } = named.as_ref();
                let constant = constant_name(&self.ident);
                let is_required = matches!(if_missing, IfMissing::Placeholder(_) | IfMissing::NoObject);
                quote! {
                    object.fields.push(crate::declare::Field {
                        key: Self::#constant,
                        shape: crate::declare::shape_of::<#value_type>(&#kind),
                        is_required: #is_required,
                        about: #about,
                    });
                }
            }
            Role::Flattened { written, .. } => quote! {
                object.fields.extend(<#written as crate::declare::DeclaredObject>::object().fields);
            },
            Role::Rest(value) => quote! {
                object.rest = Some(Box::new(<#value as crate::declare::Declared>::shape()));
            },
            Role::Skipped => TokenStream::new(),
        }
    }

    /// Generates an expression that reads the field's value from the object `at`. If the object is unreadable
    /// without this field, the generated code uses `?` to return `None` from its enclosing function.
    pub(crate) fn read(&self) -> TokenStream {
        match &self.role {
            Role::Named(named) => {
                let value = named.read_if_given(&self.ident);
                match &named.if_missing {
                    IfMissing::None => value,
                    IfMissing::NoObject => quote!(#value?),
                    IfMissing::Default(fallback) | IfMissing::Placeholder(fallback) => quote! {
                        match #value {
                            Some(value) => value,
                            None => #fallback,
                        }
                    },
                }
            }
            Role::Flattened { written, is_option } => {
                let value = quote!(<#written as crate::declare::Declared>::read(at).map(Into::into));
                if *is_option { value } else { quote!(#value?) }
            }
            Role::Rest(value) => quote!(crate::declare::read_rest::<Self, #value>(at)),
            Role::Skipped => quote!(Default::default()),
        }
    }
}

impl NamedField {
    /// Generates an expression that reads the field's value from the object `at`. The expression evaluates to
    /// `None` if the field is missing or unreadable.
    pub(crate) fn read_if_given(&self, ident: &Ident) -> TokenStream {
        let Self { kind, value_type, .. } = self;
        let constant = constant_name(ident);
        quote!(crate::declare::read_field::<#value_type>(at, Self::#constant, &#kind))
    }
}

/// Parses the value of a setting such as `default = …`. If the setting has no `=`, returns the expression
/// `Default::default()`.
fn value_or_default(setting: &ParseNestedMeta<'_>) -> Result<Expr> {
    if setting.input.peek(Token![=]) {
        setting.value()?.parse()
    } else {
        Ok(parse_quote!(Default::default()))
    }
}

fn flattened(setting: &ParseNestedMeta<'_>, field_type: &Type) -> Result<Role> {
    let inner = type_in_option(field_type);
    let written = if setting.input.peek(Token![=]) {
        setting.value()?.parse()?
    } else {
        inner.unwrap_or(field_type).clone()
    };
    Ok(Role::Flattened { written: Box::new(written), is_option: inner.is_some() })
}

/// Returns `T` if the type is written as `Option<T>`.
fn type_in_option(field_type: &Type) -> Option<&Type> {
    if let Type::Path(path) = field_type
        && let Some(last) = path.path.segments.last()
        && last.ident == "Option"
        && let PathArguments::AngleBracketed(arguments) = &last.arguments
        && let Some(GenericArgument::Type(inner)) = arguments.args.first()
    {
        return Some(inner);
    }
    None
}
