//! Recognizes attributes, paths and the ends of items in a list of tokens.

use proc_macro2::{Delimiter, Ident, TokenStream, TokenTree};

/// The last segment of a path that imports all names of a module.
pub(super) const GLOB: &str = "*";

/// Attributes that follow each other. The tokenizer turns doc comments into attributes too.
#[derive(Default)]
pub(super) struct Attributes<'t> {
    /// Whether one of them is `#[cfg(test)]`.
    pub(super) is_on_test_item: bool,
    /// Whether one of them is `#![cfg(test)]`.
    pub(super) is_in_test_module: bool,
    /// The value of `#[path]`.
    pub(super) path: Option<String>,
    /// The arguments of the other attributes, which may contain paths.
    pub(super) arguments: Vec<TokenStream>,
    /// The arguments of `cfg` and `cfg_attr`.
    pub(super) conditions: Vec<TokenStream>,
    /// The tokens after the attributes.
    pub(super) rest: &'t [TokenTree],
}

impl<'t> Attributes<'t> {
    /// Parse the attributes at the start of `tokens`. A `#` that begins no attribute is skipped.
    pub(super) fn parse(tokens: &'t [TokenTree]) -> Self {
        let mut attributes = Self { rest: tokens, ..Self::default() };
        while let Some(after_hash) = after_punct(attributes.rest, '#') {
            let after_bang = after_punct(after_hash, '!');
            attributes.rest = after_bang.unwrap_or(after_hash);
            if let [TokenTree::Group(group), rest @ ..] = attributes.rest
                && group.delimiter() == Delimiter::Bracket
            {
                attributes.rest = rest;
                attributes.add(&Vec::from_iter(group.stream()), after_bang.is_some());
            }
        }
        attributes
    }

    fn add(&mut self, content: &[TokenTree], is_inner: bool) {
        if let [TokenTree::Ident(name), TokenTree::Group(condition)] = content
            && (name == "cfg" || name == "cfg_attr")
        {
            self.conditions.push(condition.stream());
        }
        match content {
            [TokenTree::Ident(name), TokenTree::Group(condition)] if name == "cfg" => {
                let is_test = requires_test(condition.stream());
                self.is_in_test_module |= is_test && is_inner;
                self.is_on_test_item |= is_test && !is_inner;
            }
            [TokenTree::Ident(name), _, TokenTree::Literal(path)] if name == "path" => {
                self.path = Some(path.to_string().trim_matches('"').to_owned());
            }
            [.., TokenTree::Group(arguments)] => self.arguments.push(arguments.stream()),
            _ => {}
        }
    }
}

/// Whether a list of `cfg` conditions can only hold in a test: it has `test` itself, or within `all(…)`.
fn requires_test(conditions: TokenStream) -> bool {
    let tokens = Vec::from_iter(conditions);
    tokens.split(|token| is_punct(token, ',')).any(|condition| match condition {
        [TokenTree::Ident(name)] => name == "test",
        [TokenTree::Ident(name), TokenTree::Group(inner)] => name == "all" && requires_test(inner.stream()),
        _ => false,
    })
}

/// The tokens that end an item, besides a semicolon.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    /// No others, as for `use` and `let`.
    SemicolonOnly,
    /// Braces, as for `fn` and `impl`.
    Braces,
    /// Braces or a comma, as for a field, a variant or an arm of `match`.
    BracesOrComma,
}

impl Ending {
    fn of(item: &[TokenTree]) -> Self {
        let mut ending = Self::BracesOrComma;
        for token in item {
            match token {
                TokenTree::Ident(word) => match word.to_string().as_str() {
                    "enum" | "fn" | "impl" | "mod" | "struct" | "trait" => return Self::Braces,
                    // The search goes on, because `const` may be followed by `fn`.
                    "const" | "let" | "static" | "type" | "use" => ending = Self::SemicolonOnly,
                    _ => {}
                },
                // The parentheses of `pub(crate)`, or the string of `extern "C"`.
                TokenTree::Group(group) if group.delimiter() == Delimiter::Parenthesis => {}
                TokenTree::Literal(_) => {}
                TokenTree::Group(_) | TokenTree::Punct(_) => break,
            }
        }
        ending
    }
}

/// The tokens after the item, statement, field, variant or arm at the start of `tokens`.
pub(super) fn skip_item(tokens: &[TokenTree]) -> &[TokenTree] {
    let ending = Ending::of(tokens);
    // Angle brackets form no group of tokens, and a comma between them ends nothing.
    let mut open_angles = 0_usize;
    for (index, token) in tokens.iter().enumerate() {
        let rest = &tokens[index + 1..];
        match token {
            // Braces before `=>` belong to the pattern of an arm.
            TokenTree::Group(group)
                if group.delimiter() == Delimiter::Brace
                    && ending != Ending::SemicolonOnly
                    && after_punct(rest, '=').is_none() =>
            {
                return rest;
            }
            TokenTree::Punct(punct) => match punct.as_char() {
                ';' => return rest,
                ',' if ending == Ending::BracesOrComma && open_angles == 0 => return rest,
                '<' => open_angles += 1,
                '>' => open_angles = open_angles.saturating_sub(1),
                _ => {}
            },
            _ => {}
        }
    }
    &[]
}

/// One path of a `use` tree.
pub(super) struct Leaf {
    pub(super) segments: Vec<String>,
    /// The name after `as`.
    pub(super) alias: Option<String>,
}

/// Add the paths of the `use` tree or plain path at the start of `tokens` to `leaves`, each after `prefix`. Returns the
/// tokens after the tree.
pub(super) fn parse_tree<'t>(
    tokens: &'t [TokenTree],
    prefix: &[String],
    leaves: &mut Vec<Leaf>,
) -> &'t [TokenTree] {
    let mut segments = prefix.to_vec();
    match tokens {
        [TokenTree::Ident(name), rest @ ..] => {
            segments.push(name_of(name));
            if let Some(rest) = after_punct(rest, ':').and_then(|rest| after_punct(rest, ':')) {
                return parse_tree(rest, &segments, leaves);
            }
            // The alias is not consumed, because in `<A as crate::B>` it begins another path.
            let alias = match rest {
                [TokenTree::Ident(word), TokenTree::Ident(alias), ..] if word == "as" => Some(name_of(alias)),
                _ => None,
            };
            leaves.push(Leaf { segments, alias });
            rest
        }
        [TokenTree::Group(group), rest @ ..] if group.delimiter() == Delimiter::Brace => {
            let branches = Vec::from_iter(group.stream());
            for branch in branches.split(|token| is_punct(token, ',')).filter(|branch| !branch.is_empty()) {
                parse_tree(branch, prefix, leaves);
            }
            rest
        }
        [star, rest @ ..] if is_punct(star, '*') => {
            segments.push(GLOB.to_owned());
            leaves.push(Leaf { segments, alias: None });
            rest
        }
        // The path ends before generic arguments, or before the variable of a macro.
        _ => {
            leaves.push(Leaf { segments, alias: None });
            tokens
        }
    }
}

/// Whether the identifier before `tokens` is part of a path, because `::` or `as` follows it.
pub(super) fn continues_path(tokens: &[TokenTree]) -> bool {
    match tokens {
        [TokenTree::Ident(word), ..] => word == "as",
        [first, second, ..] => is_punct(first, ':') && is_punct(second, ':'),
        _ => false,
    }
}

/// The text of an identifier, without the `r#` of a raw one.
pub(super) fn name_of(identifier: &Ident) -> String {
    identifier.to_string().trim_start_matches("r#").to_owned()
}

fn is_punct(token: &TokenTree, character: char) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == character)
}

/// The tokens after the first, if the first is this character.
fn after_punct(tokens: &[TokenTree], character: char) -> Option<&[TokenTree]> {
    match tokens {
        [first, rest @ ..] if is_punct(first, character) => Some(rest),
        _ => None,
    }
}
