// Numbers and texts as devices send them.

/** The number in a device's answer. Unlike `Number` and `parseFloat`, it reads neither "" as 0 nor "4,5" as 4. */
export function decimal(text: string): number {
  if (!/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text.trim())) throw new Error(`${JSON.stringify(text)} is not a number`);
  return Number(text);
}

/** The standard uncertainty of a reading whose true value lies within ± `accuracy` (GUM 4.3.7). */
export function uncertainty(accuracy: number): number {
  return accuracy / Math.sqrt(3);
}

/** A text becomes UTF-8. */
export function encode(data: string | Uint8Array): Uint8Array {
  return typeof data === "string" ? Uint8Array.from(unescape(encodeURIComponent(data)), (one) => one.charCodeAt(0)) : data;
}

/** Bytes that are not UTF-8 are read as Latin-1, in which many devices write "°". */
export function decode(bytes: Uint8Array): string {
  let latin = "";
  for (let start = 0; start < bytes.length; start += 4096) latin += String.fromCharCode(...bytes.subarray(start, start + 4096));
  try {
    return decodeURIComponent(escape(latin));
  } catch {
    return latin;
  }
}

export function concat(parts: Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let start = 0;
  for (const part of parts) {
    whole.set(part, start);
    start += part.length;
  }
  return whole;
}

/** The attributes of a reading from one of `count` sensors of its quantity. The host judges each sensor on its own. */
export function channel(name: string | number, count: number): Record<string, string | number> {
  return { "inquisitor:channel": String(name), "inquisitor:channels": count };
}

/** The attributes of a reading that only counts up, apart from a reset. Prometheus gets it as a counter. */
export function counter(): Record<string, boolean> {
  return { "inquisitor:counter": true };
}

/** The attributes of a reading whose value is `gain * raw + offset`, made up, or changed as `how` says. Reports show this. */
export function changed({ how = "", gain = 1, offset = 0, simulated = false }): Record<string, string | number | boolean> {
  return {
    ...(how && { "inquisitor:changed": how }),
    ...(gain !== 1 && { "inquisitor:gain": gain }),
    ...(offset !== 0 && { "inquisitor:offset": offset }),
    ...(simulated && { simulated }),
  };
}
