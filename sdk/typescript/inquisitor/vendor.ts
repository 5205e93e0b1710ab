// Runs the plain scripts in the project's folder `vendor`, such as a device maker's decoder.
//
// A script cannot be imported: it exports nothing, and often uses variables that it never declares, which a module forbids.

/** The text of each script by its file name. The build defines it, and tests read the files instead. */
declare const VENDOR_SCRIPTS: Record<string, string> | undefined;

/** The engine gives all evaluated code one file name, so each script gets its own range of line numbers. */
const loaded: { file: string; offset: number; lines: number }[] = [];
/** The first lines are left to code that a library evaluates. */
let nextOffset = 10_000;

function sourceOf(file: string): string {
  if (typeof VENDOR_SCRIPTS === "undefined") return process.getBuiltinModule("node:fs").readFileSync(`vendor/${file}`, "utf8");
  if (!Object.hasOwn(VENDOR_SCRIPTS, file)) throw new Error(`there is no script vendor/${file}`);
  return VENDOR_SCRIPTS[file];
}

/** Runs the script `vendor/FILE`, and returns one of its functions. Call it at the top level of your module. */
export function vendorFunction<Signature>(file: string, name: string): Signature {
  const source = sourceOf(file);
  let script = loaded.find((one) => one.file === file);
  if (!script) {
    script = { file, offset: nextOffset, lines: source.split("\n").length };
    loaded.push(script);
    nextOffset += script.lines;
  }
  const code = `(function () {${"\n".repeat(script.offset)}${source}\n;return typeof ${name} === "function" && ${name}; })()`;
  // oxlint-disable-next-line no-eval -- An indirect `eval` is not strict, and sees only the global scope.
  const found = (0, eval)(code);
  if (!found) throw new Error(`vendor/${file} has no function \`${name}\``);
  return found;
}

/** The file and the line that a line of evaluated code came from. */
export function vendorPlace(line: number): string | undefined {
  const script = loaded.find(({ offset, lines }) => line > offset && line <= offset + lines);
  return script && `vendor/${script.file}:${line - script.offset}`;
}
