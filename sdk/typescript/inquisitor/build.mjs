// @ts-check
// `node inquisitor/build.mjs FILE` checks the types of the project in this folder, and writes its component.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { SourceMap } from "node:module";
import { componentize } from "componentize-qjs";
import { build } from "esbuild";

/**
 * @param {string} file
 * @returns {string} The text, without the byte order mark and the carriage returns that editors and Git add on Windows.
 */
function readText(file) {
  return new TextDecoder().decode(readFileSync(file)).replaceAll("\r\n", "\n");
}

/** @type {Record<string, string>} */
const { name, version, description = "", main } = JSON.parse(readText("package.json"));
const entry = `
  import { exportsOf } from "./inquisitor/sandbox/contract.ts";
  import own from ${JSON.stringify(`./${main}`)};
  export const { metadata, instrument } = exportsOf(own, ${JSON.stringify({ name, version, summary: description })});
`;

/** @returns {Record<string, string>} The texts that `vendorFunction` can run, by file name. */
function vendorScripts() {
  const files = existsSync("vendor") ? readdirSync("vendor").filter((file) => file.endsWith(".js")) : [];
  return Object.fromEntries(files.sort().map((file) => [file, readText(`vendor/${file}`)]));
}

/** @returns {Promise<string>} One module, with a table that lets an error name its line in the sources. */
async function bundle() {
  const { outputFiles } = await build({
    stdin: { contents: entry, resolveDir: "." },
    bundle: true,
    format: "esm",
    target: "es2023",
    external: ["wasi:*", "inquisitor:*"],
    define: { VENDOR_SCRIPTS: JSON.stringify(vendorScripts()) },
    // Otherwise an error would name a function `decode2` if another module has a `decode` too.
    keepNames: true,
    sourcemap: "external",
    outfile: "bundle.js",
    write: false,
    logLevel: "silent",
  });
  const [map, code] = [new SourceMap(JSON.parse(outputFiles[0].text)), outputFiles[1].text];
  const places = code.split("\n").flatMap((text, line) => {
    const found = map.findEntry(line, text.length);
    const isOwn = "originalSource" in found && !/^(inquisitor|\.\.)\/|node_modules/.test(found.originalSource);
    return isOwn ? [[line + 1, `${found.originalSource}:${found.originalLine + 1}`]] : [];
  });
  return `${code}const SOURCE_LINES = ${JSON.stringify(Object.fromEntries(places))};`;
}

try {
  // On Windows, the commands in `node_modules/.bin` need a shell.
  const compiler = spawn(process.execPath, ["node_modules/typescript/bin/tsc"], { stdio: ["ignore", process.stderr, process.stderr] });
  const checked = once(compiler, "exit");
  // No two components of QuickJS are equal. Keeping the last one keeps the digest of an unchanged project.
  const [jsSource, output] = [await bundle(), process.argv[2]];
  const [inputs, last] = [jsSource + readFileSync("node_modules/componentize-qjs/package.json", "utf8"), `${output}.inputs`];
  if (![output, last].every((file) => existsSync(file)) || readFileSync(last, "utf8") !== inputs) {
    const { component } = await componentize({ witPath: "inquisitor/wit", jsSource, sync: true, optSize: true });
    writeFileSync(output, component);
    writeFileSync(last, inputs);
  }
  if ((await checked)[0] !== 0) throw new Error("the types do not fit");
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
