//! Reads a crate by following its `mod` items, and collects its paths and its conditions of compilation.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, anyhow, ensure};
use proc_macro2::{Delimiter, TokenStream, TokenTree};

use super::members;
use super::syntax::{self, Attributes};
use crate::files::{read, slashed};

/// The folders whose crates are linted.
const COVERED: [&str; 4] = ["host", "plugins", "sdk", "xtask"];

/// The segments of a module's path, from the crate's root.
pub(super) type ModulePath = Vec<String>;

/// A library or a binary of the main workspace.
pub(super) struct Crate {
    pub(super) package: String,
    /// The folder of its package, relative to the repository.
    pub(super) folder: String,
    pub(super) sources: Sources,
}

/// Read every covered crate.
pub(super) fn read_crates(repository: &Path) -> anyhow::Result<Vec<Crate>> {
    let mut crates = Vec::new();
    for member in members::all(repository)? {
        let folder = member.folder.strip_prefix(repository)?;
        if COVERED.iter().any(|covered| folder.starts_with(covered)) {
            for root in &member.roots {
                crates.push(Crate {
                    package: member.package.clone(),
                    folder: slashed(folder),
                    sources: Sources::read(root)?,
                });
            }
        }
    }
    ensure!(!crates.is_empty(), "cargo names no crate below {}", repository.display());
    Ok(crates)
}

/// What the files of a crate say about its modules, without test code.
#[derive(Default)]
pub(super) struct Sources {
    pub(super) modules: BTreeSet<ModulePath>,
    pub(super) mentions: Vec<Mention>,
    /// The names that each module imports.
    pub(super) reexports: BTreeMap<ModulePath, Vec<Reexport>>,
    /// The paths that do not begin with `crate` or `super`, and their tails.
    pub(super) other_paths: Vec<Occurrence>,
    /// The words in the conditions of `cfg` and its relatives.
    pub(super) conditions: Vec<Occurrence>,
    /// The modules that declare an item of each name. A glob may re-export such an item.
    declarations: BTreeMap<String, Vec<ModulePath>>,
}

/// A piece of code, and the file that contains it.
pub(super) struct Occurrence {
    pub(super) file: PathBuf,
    pub(super) text: String,
}

/// A path that begins with `crate` or `super`.
pub(super) struct Mention {
    /// The module in which the path is written.
    pub(super) from: ModulePath,
    pub(super) file: PathBuf,
    /// The segments of the path, from the crate's root.
    pub(super) path: Vec<String>,
}

/// A name that a `use` item brings into a module. Even a private one is visible to all modules below that one.
pub(super) struct Reexport {
    pub(super) name: String,
    /// The item's path, from the crate's root. The name of another crate appears as if it were a submodule.
    pub(super) path: Vec<String>,
}

struct Module {
    path: ModulePath,
    file: PathBuf,
    /// The folder with the files of its submodules.
    folder: PathBuf,
}

/// Where tokens are within their module.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Level {
    /// Directly in the module.
    Items,
    /// Within brackets, such as the body of a function or the arguments of a macro.
    Nested,
}

impl Sources {
    /// Read the crate whose root file is `root`.
    pub(super) fn read(root: &Path) -> anyhow::Result<Self> {
        let mut sources = Self::default();
        sources.read_file(&Module { path: Vec::new(), file: root.to_owned(), folder: folder_of(root) })?;
        Ok(sources)
    }

    /// The modules that declare an item of this name.
    pub(super) fn declaring(&self, name: &str) -> &[ModulePath] {
        self.declarations.get(name).map_or(&[], Vec::as_slice)
    }

    fn read_file(&mut self, module: &Module) -> anyhow::Result<()> {
        let file = module.file.display();
        let text = String::from_utf8(read(&module.file)?).with_context(|| format!("{file} is not UTF-8"))?;
        let tokens = text.parse().map_err(|error| anyhow!("{file} is not valid Rust: {error}"))?;
        self.scan(tokens, module, Level::Items)
    }

    fn scan(&mut self, tokens: TokenStream, module: &Module, level: Level) -> anyhow::Result<()> {
        let tokens = Vec::from_iter(tokens);
        let mut rest = tokens.as_slice();
        // A `#[path]` is kept until its `mod`, because a visibility may come between the two.
        let mut stated_path = None;
        while let [token, after @ ..] = rest {
            rest = match token {
                TokenTree::Punct(punct) if punct.as_char() == '#' => {
                    let attributes = Attributes::parse(rest);
                    if attributes.is_in_test_module {
                        return Ok(());
                    }
                    if attributes.is_on_test_item {
                        syntax::skip_item(attributes.rest)
                    } else {
                        stated_path = attributes.path;
                        for condition in attributes.conditions {
                            self.note_condition(condition, module);
                        }
                        for arguments in attributes.arguments {
                            self.scan(arguments, module, Level::Nested)?;
                        }
                        attributes.rest
                    }
                }
                TokenTree::Group(group) => {
                    self.scan(group.stream(), module, Level::Nested)?;
                    after
                }
                TokenTree::Ident(word) => match word.to_string().as_str() {
                    "mod" => self.enter_module(after, module, stated_path.take())?,
                    "crate" | "super" => self.note_mentions(rest, module),
                    "use" if level == Level::Items && module.path.is_empty() => {
                        self.note_other_paths(after, module);
                        self.note_reexports(after, module)
                    }
                    "use" if level == Level::Items => {
                        self.note_reexports(after, module);
                        // The tree is scanned too, because its paths are mentions.
                        after
                    }
                    "cfg" | "cfg_select" => {
                        if let [TokenTree::Punct(bang), TokenTree::Group(condition), ..] = after
                            && bang.as_char() == '!'
                        {
                            self.note_condition(condition.stream(), module);
                        }
                        after
                    }
                    "const" | "enum" | "fn" | "static" | "struct" | "trait" | "type"
                        if level == Level::Items =>
                    {
                        self.note_declaration(after, module);
                        after
                    }
                    _ if syntax::continues_path(after) => {
                        self.note_other_paths(rest, module);
                        after
                    }
                    _ => after,
                },
                TokenTree::Punct(_) | TokenTree::Literal(_) => after,
            };
        }
        Ok(())
    }

    /// Read the module whose name is the first of `tokens`. Returns the tokens after its declaration.
    fn enter_module<'t>(
        &mut self,
        tokens: &'t [TokenTree],
        parent: &Module,
        stated_path: Option<String>,
    ) -> anyhow::Result<&'t [TokenTree]> {
        // In the definition of a macro, the name may be a variable.
        let [TokenTree::Ident(name), body, rest @ ..] = tokens else { return Ok(tokens) };
        self.note_declaration(tokens, parent);
        let name = syntax::name_of(name);
        let folder = parent.folder.join(&name);
        let mut path = parent.path.clone();
        path.push(name);
        self.modules.insert(path.clone());
        if let TokenTree::Group(body) = body
            && body.delimiter() == Delimiter::Brace
        {
            self.scan(body.stream(), &Module { path, file: parent.file.clone(), folder }, Level::Items)?;
        } else if let Some(stated_path) = stated_path {
            let file = folder_of(&parent.file).join(stated_path);
            self.read_file(&Module { path, folder: folder_of(&file), file })?;
        } else {
            let mut file = folder.with_extension("rs");
            if !file.is_file() {
                file = folder.join("mod.rs");
            }
            self.read_file(&Module { path, file, folder })?;
        }
        Ok(rest)
    }

    /// Note the path or `use` tree at the start of `tokens`. Returns the tokens after it.
    fn note_mentions<'t>(&mut self, tokens: &'t [TokenTree], module: &Module) -> &'t [TokenTree] {
        let mut leaves = Vec::new();
        let rest = syntax::parse_tree(tokens, &[], &mut leaves);
        for leaf in leaves {
            let path = absolute(&module.path, &leaf.segments);
            self.mentions.push(Mention { from: module.path.clone(), file: module.file.clone(), path });
        }
        rest
    }

    /// Note the path or `use` tree at the start of `tokens`, which may lead into another crate.
    fn note_other_paths(&mut self, tokens: &[TokenTree], module: &Module) {
        let mut leaves = Vec::new();
        syntax::parse_tree(tokens, &[], &mut leaves);
        for leaf in leaves {
            self.other_paths.push(Occurrence { file: module.file.clone(), text: leaf.segments.join("::") });
        }
    }

    fn note_condition(&mut self, condition: TokenStream, module: &Module) {
        for token in condition {
            match token {
                TokenTree::Ident(word) => {
                    self.conditions.push(Occurrence { file: module.file.clone(), text: word.to_string() });
                }
                TokenTree::Group(group) if group.delimiter() == Delimiter::Parenthesis => {
                    self.note_condition(group.stream(), module);
                }
                _ => {}
            }
        }
    }

    /// Note the names of the `use` tree at the start of `tokens`. Returns the tokens after it.
    fn note_reexports<'t>(&mut self, tokens: &'t [TokenTree], module: &Module) -> &'t [TokenTree] {
        let mut leaves = Vec::new();
        let rest = syntax::parse_tree(tokens, &[], &mut leaves);
        for leaf in leaves {
            let path = absolute(&module.path, &leaf.segments);
            if let Some(name) = leaf.alias.or_else(|| path.last().cloned()) {
                self.reexports.entry(module.path.clone()).or_default().push(Reexport { name, path });
            }
        }
        rest
    }

    /// Note the item whose name is the first of `tokens`.
    fn note_declaration(&mut self, tokens: &[TokenTree], module: &Module) {
        if let Some(TokenTree::Ident(name)) = tokens.first() {
            self.declarations.entry(syntax::name_of(name)).or_default().push(module.path.clone());
        }
    }
}

/// Turn a path that is written in `module` into a path from the crate's root.
fn absolute(module: &[String], segments: &[String]) -> Vec<String> {
    let mut path = module.to_vec();
    for segment in segments {
        match segment.as_str() {
            "crate" => path.clear(),
            "super" => drop(path.pop()),
            "self" => {}
            _ => path.push(segment.clone()),
        }
    }
    path
}

fn folder_of(file: &Path) -> PathBuf {
    file.parent().unwrap_or(file).to_owned()
}
