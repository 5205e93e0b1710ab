//! Generates the code for the three kinds of enums. In a manifest, a variant is written as a plain word, as
//! an object with a tag, or as an object that is recognized by its fields.

use proc_macro2::TokenStream;
use quote::quote;
use syn::{DataEnum, DeriveInput, Error, Expr, LitStr, Result, parse_quote};

use crate::object::{Object, ObjectSettings, constants, implement_declared};
use crate::syntax::{constant_name, for_each_setting, listed_names, separated};

pub(crate) fn expand_enum(input: &DeriveInput, data: &DataEnum) -> Result<TokenStream> {
    let has = |name: &str| input.attrs.iter().any(|attribute| attribute.path().is_ident(name));
    if has("words") {
        expand_words(input, data)
    } else if has("tagged") {
        expand_tagged(input, data)
    } else if has("forms") {
        expand_forms(input, data)
    } else {
        Err(Error::new_spanned(&input.ident, "an enum needs the attribute `words`, `tagged` or `forms`"))
    }
}

fn required(text: Option<LitStr>, setting: &str, input: &DeriveInput) -> Result<LitStr> {
    text.ok_or_else(|| Error::new_spanned(&input.ident, format!("the setting `{setting}` is missing")))
}

fn expand_words(input: &DeriveInput, data: &DataEnum) -> Result<TokenStream> {
    let mut what = None;
    let mut others = quote!(Refused);
    for_each_setting(&input.attrs, "words", |name, setting| {
        match name {
            "what" => what = Some(setting.value()?.parse()?),
            "unsupported" => others = quote!(Unsupported),
            _ => return Err(setting.error("unknown setting of `words`")),
        }
        Ok(())
    })?;
    let what = required(what, "what", input)?;

    let mut known = Vec::new();
    let mut arms = Vec::new();
    for variant in &data.variants {
        let ident = &variant.ident;
        let snake_case = separated(ident, '_');
        let mut word: Expr = parse_quote!(#snake_case);
        let mut is_refused = false;
        for_each_setting(&variant.attrs, "word", |name, setting| {
            match name {
                "name" => word = setting.value()?.parse()?,
                "refused" => is_refused = true,
                _ => return Err(setting.error("unknown setting of a word")),
            }
            Ok(())
        })?;
        arms.push(quote!(#word => Some(Self::#ident),));
        if !is_refused {
            known.push(word);
        }
    }

    let shape = quote! {
        crate::declare::Shape::Words(crate::declare::Words {
            what: #what,
            known: &[#(#known),*],
            others: crate::declare::Others::#others,
        })
    };
    let read = quote! {
        match at.text()? {
            #(#arms)*
            _ => None,
        }
    };
    Ok(implement_declared(&input.ident, &shape, &read))
}

fn expand_tagged(input: &DeriveInput, data: &DataEnum) -> Result<TokenStream> {
    let mut what = None;
    let mut about = None;
    for_each_setting(&input.attrs, "tagged", |name, setting| {
        match name {
            "what" => what = Some(setting.value()?.parse()?),
            "about" => about = Some(setting.value()?.parse()?),
            _ => return Err(setting.error("unknown setting of `tagged`")),
        }
        Ok(())
    })?;
    let what = required(what, "what", input)?;
    let about = required(about, "about", input)?;

    let mut objects = Vec::new();
    let mut known = Vec::new();
    let mut arms = Vec::new();
    for variant in &data.variants {
        let settings = ObjectSettings::parse(&variant.attrs)?;
        if settings.is_skipped {
            continue;
        }
        let ident = &variant.ident;
        let described;
        let read;
        if let Some(written) = settings.from {
            described = quote!(<#written as crate::declare::DeclaredObject>::object());
            read = quote!(<#written as crate::declare::Declared>::read(at).map(Into::into));
        } else {
            let object = Object::parse(ident, &variant.attrs, &variant.fields)?;
            object.refuse_signs()?;
            described = object.describe();
            read = object.read(&quote!(Self::#ident));
            objects.push(object);
        }
        let word = separated(ident, '_');
        known.push(quote!(tagged.add(&[#word], #about, #described);));
        arms.push(quote!(#word => #read,));
    }

    let owner = &input.ident;
    let constants = constants(owner, &objects)?;
    let shape = quote! {
        let mut tagged = crate::declare::Tagged { what: #what, tag: Self::TAG, known: Vec::new() };
        #(#known)*
        crate::declare::Shape::Tagged(tagged)
    };
    let read = quote! {
        match at.get(Self::TAG)?.text()? {
            #(#arms)*
            _ => None,
        }
    };
    let declared = implement_declared(owner, &shape, &read);
    Ok(quote! {
        #constants
        #declared

        impl #owner {
            pub(crate) const TAG: crate::declare::Key = crate::declare::Key::declared("type");
        }
    })
}

fn expand_forms(input: &DeriveInput, data: &DataEnum) -> Result<TokenStream> {
    let mut what = None;
    let mut precedence = Vec::new();
    for_each_setting(&input.attrs, "forms", |name, setting| {
        match name {
            "what" => what = Some(setting.value()?.parse()?),
            "precedence" => precedence = listed_names(setting)?,
            _ => return Err(setting.error("unknown setting of `forms`")),
        }
        Ok(())
    })?;
    let what = required(what, "what", input)?;

    let mut objects = Vec::new();
    let mut forms = Vec::new();
    let mut branches = Vec::new();
    for variant in &data.variants {
        let ident = &variant.ident;
        let Some(rank) = precedence.iter().position(|listed| listed == ident) else {
            return Err(Error::new_spanned(ident, "list this variant in `precedence`"));
        };
        let object = Object::parse(ident, &variant.attrs, &variant.fields)?;
        let signs: Vec<_> = object.signs().map(|field| constant_name(&field.ident)).collect();
        if signs.is_empty() {
            return Err(Error::new_spanned(ident, "mark a field of this variant with `#[field(sign)]`"));
        }
        let described = object.describe();
        forms.push(quote!(crate::declare::Form { signs: vec![#(Self::#signs),*], object: #described }));

        let read = object.read(&quote!(Self::#ident));
        if rank + 1 == precedence.len() {
            branches.push((rank, read));
        } else {
            let values = object.signs().filter_map(|field| Some(field.named()?.read_if_given(&field.ident)));
            branches.push((rank, quote!(if #(#values.is_some())||* { return #read; })));
        }
        objects.push(object);
    }
    branches.sort_by_key(|(rank, _)| *rank);
    let branches = branches.iter().map(|(_, branch)| branch);

    let constants = constants(&input.ident, &objects)?;
    let shape = quote! {
        crate::declare::Shape::Forms(crate::declare::Forms { what: #what, forms: vec![#(#forms),*] })
    };
    let declared = implement_declared(&input.ident, &shape, &quote!(#(#branches)*));
    Ok(quote!(#constants #declared))
}
