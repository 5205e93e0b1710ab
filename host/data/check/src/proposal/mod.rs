//! Shows how a new kind of file would be read. Once the user has accepted or changed that, it is a layout.

mod draft;
mod table;

use inquisitor_substrate::layout::{ColumnUse, FileLayout, Layouts};

use self::draft::Draft;
pub use self::table::{ShownColumn, ShownRole};
use crate::asked::Asked;
use crate::export::Export;
use crate::files::Input;
use crate::options::{Options, Unit};
use crate::question::Question;
use crate::reading::{self, Opened};

/// The kinds of files that the user is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Review {
    /// Those whose readings no layout names.
    New,
    /// All kinds, so that the user can change their layouts.
    All,
}

/// How one kind of file would be read.
#[derive(Debug)]
pub struct Proposal {
    /// The layout that accepting the proposal saves. It has one entry for each of `columns`.
    pub layout: FileLayout,
    /// The names of the files of this kind. The ranges and the period are those of the first.
    pub files: Vec<String>,
    /// All columns of the file.
    pub columns: Vec<ShownColumn>,
    /// The first and the last time, if the rows have times.
    pub period: Option<String>,
    /// What the reader has assumed.
    pub notes: Vec<String>,
    input: Input,
    /// Whether no other file is checked.
    is_alone: bool,
}

/// What the user changes about a column.
#[derive(Debug, Clone)]
pub struct Change {
    /// The position in [`Proposal::columns`].
    pub column: usize,
    /// The new role.
    pub role: ColumnUse,
    /// The unit of the column's numbers, if the user gives one.
    pub unit: Option<Unit>,
}

/// Returns one proposal for each kind of file.
///
/// # Errors
/// Returns the questions that must be answered before the columns of the files are known.
pub async fn proposals(
    inputs: &[Input],
    options: &Options,
    review: Review,
) -> Result<Vec<Proposal>, Vec<Question>> {
    let asked = Asked::all(options).map_err(|error| vec![Question::new(error.to_string())])?;
    let Opened { exports, questions, .. } =
        reading::open(inputs, options, false).await.map_err(|question| vec![question])?;
    if !questions.is_empty() {
        return Err(questions);
    }
    let mut proposals: Vec<Proposal> = Vec::new();
    let mut taken = options.reading.layouts.clone();
    for export in &exports {
        let draft = Draft::of(export, &asked, options, exports.len() == 1);
        if review == Review::New && draft.is_confirmed() {
            continue;
        }
        let Some(layout) = draft.layout(&taken) else { continue };
        if let Some(same) = proposals.iter_mut().find(|other| draft::are_of_one_kind(&other.layout, &layout))
        {
            same.files.push(export.shown.clone());
            continue;
        }
        export.check_table(&asked[0], options).map_err(|question| vec![question])?;
        taken = taken.after([layout.clone()]);
        proposals.push(Proposal::new(&draft, layout, options).map_err(|question| vec![question])?);
    }
    Ok(proposals)
}

impl Proposal {
    fn new(draft: &Draft<'_>, layout: FileLayout, options: &Options) -> Result<Self, Question> {
        let export = draft.export;
        let (columns, period) = table::of(draft, options).map_err(|question| export.question(question))?;
        let assumptions = export.description.assumptions.iter().map(|one| options.audience.explain(one));
        Ok(Self {
            layout,
            files: vec![export.shown.clone()],
            columns,
            period,
            notes: export.notes.iter().cloned().chain(assumptions).collect(),
            input: export.input.clone(),
            is_alone: draft.is_alone,
        })
    }

    /// Reads the file again with these changes. The options overrule them, as they overrule any layout.
    ///
    /// # Errors
    /// If the file cannot be read in that way.
    pub async fn changed(&self, changes: &[Change], options: &Options) -> Result<Self, Question> {
        let asked = Asked::all(options).map_err(|error| Question::new(error.to_string()))?;
        let mut layout = self.layout.clone();
        for change in changes {
            draft::apply(change, &mut layout, &self.columns, &asked);
        }
        let mut options = options.clone();
        options.reading.layout = Some(layout.name.clone());
        options.reading.layouts = Layouts::from(layout.clone());
        let export = Export::open(&self.input, &options, false).await?;
        let draft = Draft::of(&export, &asked, &options, self.is_alone);
        let layout =
            FileLayout { name: layout.name.clone(), ..draft.layout(&Layouts::default()).unwrap_or(layout) };
        Ok(Self { files: self.files.clone(), ..Self::new(&draft, layout, &options)? })
    }
}

impl Options {
    /// Makes these options read the files of a proposal by its layout.
    pub fn accept(&mut self, proposal: &Proposal) {
        self.reading.layouts = self.reading.layouts.after([proposal.layout.clone()]);
        // The files may have been read by another layout, or by none.
        self.reading.layout = None;
    }
}
