//! An object of the manifest, which is a struct or a variant of an enum.

use std::collections::BTreeMap;

use proc_macro2::TokenStream;
use quote::quote;
use syn::{Attribute, DataStruct, DeriveInput, Error, Ident, LitStr, Result, Type};

use crate::field::Field;
use crate::syntax::{constant_name, description, for_each_setting, listed_names, separated};

/// The settings of `#[object(…)]`.
#[derive(Default)]
pub(crate) struct ObjectSettings {
    name: Option<LitStr>,
    one_of: Vec<Ident>,
    pub(crate) from: Option<Type>,
    pub(crate) is_skipped: bool,
}

impl ObjectSettings {
    pub(crate) fn parse(attributes: &[Attribute]) -> Result<Self> {
        let mut settings = Self::default();
        for_each_setting(attributes, "object", |name, setting| {
            match name {
                "name" => settings.name = Some(setting.value()?.parse()?),
                "one_of" => settings.one_of = listed_names(setting)?,
                "from" => settings.from = Some(setting.value()?.parse()?),
                "skip" => settings.is_skipped = true,
                _ => return Err(setting.error("unknown setting of an object")),
            }
            Ok(())
        })?;
        Ok(settings)
    }
}

pub(crate) struct Object {
    name: String,
    about: String,
    one_of: Vec<Ident>,
    fields: Vec<Field>,
}

impl Object {
    pub(crate) fn parse(ident: &Ident, attributes: &[Attribute], fields: &syn::Fields) -> Result<Self> {
        let settings = ObjectSettings::parse(attributes)?;
        if settings.from.is_some() || settings.is_skipped {
            return Err(Error::new_spanned(ident, "`from` and `skip` are for the variants of a tagged enum"));
        }
        let name = match settings.name {
            Some(name) => name.value(),
            None => separated(ident, '-'),
        };
        let fields = fields.iter().map(Field::parse).collect::<Result<_>>()?;
        Ok(Self {
            name,
            about: description(ident, attributes)?,
            one_of: settings.one_of,
            fields: in_listed_order(fields)?,
        })
    }

    /// Returns the fields marked `#[field(sign)]`, whose presence identifies a variant of a `forms` enum.
    pub(crate) fn signs(&self) -> impl Iterator<Item = &Field> {
        self.fields.iter().filter(|field| field.named().is_some_and(|named| named.is_sign))
    }

    pub(crate) fn refuse_signs(&self) -> Result<()> {
        match self.signs().next() {
            Some(field) => Err(Error::new_spanned(&field.ident, "`sign` is for the variants of `forms`")),
            None => Ok(()),
        }
    }

    /// Generates an expression that builds the object's shape.
    pub(crate) fn describe(&self) -> TokenStream {
        let Self { name, about, .. } = self;
        let one_of = self.one_of.iter().map(constant_name);
        let fields = self.fields.iter().map(Field::describe);
        quote!({
            let mut object = crate::declare::Object::new(#name, #about);
            object.one_of = vec![#(Self::#one_of),*];
            #(#fields)*
            object
        })
    }

    /// Generates an expression that reads the object `at` and builds `constructor` from it. `constructor` is
    /// `Self` or one of its variants.
    pub(crate) fn read(&self, constructor: &TokenStream) -> TokenStream {
        let idents = self.fields.iter().map(|field| &field.ident);
        let values = self.fields.iter().map(Field::read);
        quote!(Some(#constructor { #(#idents: #values),* }))
    }
}

/// Moves each field that has the setting `after` to just after the field that the setting names.
fn in_listed_order(fields: Vec<Field>) -> Result<Vec<Field>> {
    let mut listed = Vec::new();
    let mut moved = Vec::new();
    for field in fields {
        match field.named().and_then(|named| named.after.clone()) {
            Some(after) => moved.push((after, field)),
            None => listed.push(field),
        }
    }
    for (after, field) in moved {
        let Some(position) = listed.iter().position(|other| other.ident == after) else {
            return Err(Error::new_spanned(after, "no other field has this name"));
        };
        listed.insert(position + 1, field);
    }
    Ok(listed)
}

/// Generates a constant for each named field of a type. Variants that have the same field share its constant.
pub(crate) fn constants<'a>(
    owner: &Ident,
    objects: impl IntoIterator<Item = &'a Object>,
) -> Result<TokenStream> {
    let mut names: BTreeMap<Ident, &str> = BTreeMap::new();
    for field in objects.into_iter().flat_map(|object| &object.fields) {
        let Some(named) = field.named() else { continue };
        let earlier = names.insert(constant_name(&field.ident), &named.name);
        if earlier.is_some_and(|earlier| earlier != named.name) {
            return Err(Error::new_spanned(&field.ident, "another variant gives this field another `name`"));
        }
    }
    let constants = names.keys();
    let names = names.values();
    Ok(quote! {
        impl #owner {
            #(pub(crate) const #constants: crate::declare::Key = crate::declare::Key::declared(#names);)*
        }
    })
}

/// Generates the implementation of `Declared`, with `shape` and `read` as the method bodies. The code in
/// `read` can use the variable `at`.
pub(crate) fn implement_declared(owner: &Ident, shape: &TokenStream, read: &TokenStream) -> TokenStream {
    quote! {
        impl crate::declare::Declared for #owner {
            fn shape() -> crate::declare::Shape {
                #shape
            }

            fn read(at: crate::declare::At<'_>) -> Option<Self> {
                #read
            }
        }
    }
}

pub(crate) fn expand_struct(input: &DeriveInput, data: &DataStruct) -> Result<TokenStream> {
    let owner = &input.ident;
    let object = Object::parse(owner, &input.attrs, &data.fields)?;
    object.refuse_signs()?;
    let constants = constants(owner, [&object])?;
    let described = object.describe();
    let shape = quote!(crate::declare::Shape::Object(<Self as crate::declare::DeclaredObject>::object()));
    let declared = implement_declared(owner, &shape, &object.read(&quote!(Self)));
    Ok(quote! {
        #constants
        #declared

        impl crate::declare::DeclaredObject for #owner {
            fn object() -> crate::declare::Object #described
        }
    })
}
