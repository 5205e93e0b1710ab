// Names the author's functions and lines in the message of an error.

import { vendorPlace } from "../vendor.ts";

/** For each line of the bundle that the author wrote, its place in the sources. The build appends it. */
declare const SOURCE_LINES: Record<string, string>;

const MAX_SHOWN_FRAMES = 8;

// The default of 10 may end inside a library, before the author's first frame.
Error.stackTraceLimit = 64;

/** The message with the calls that led to it, the innermost first. Frames of the SDK and of packages are left out. */
export function messageWithStack(error: Error): string {
  const frames: string[] = [];
  for (const [, name, file, line] of String(error.stack).matchAll(/^ *at (.*) \((.*):(\d+):\d+\)$/gm)) {
    const place = file === "<input>" ? vendorPlace(Number(line)) : SOURCE_LINES[line];
    if (!place) continue;
    const frame = name === "<anonymous>" ? place : `${name} at ${place}`;
    if (frame !== frames.at(-1)) frames.push(frame);
  }
  if (frames.length > MAX_SHOWN_FRAMES) frames.splice(MAX_SHOWN_FRAMES, Infinity, "…");
  return frames.length > 0 ? `${error.message} (${frames.join(" < ")})` : error.message;
}
