// `TextEncoder` and `TextDecoder` of the WHATWG Encoding Standard, which the engine lacks.

const REPLACEMENT = 0xfffd;
const BYTE_ORDER_MARK = 0xfeff;
/** The number of code points that become a string at once. Each of them is an argument on the stack. */
const CHUNK = 4096;
/** The high bits of the first byte of a UTF-8 sequence, by the number of bytes that follow. */
const FIRST_BYTE = [0, 0xc0, 0xe0, 0xf0];

const isLeadSurrogate = (unit: number) => unit >= 0xd800 && unit <= 0xdbff;
const isTrailSurrogate = (unit: number) => unit >= 0xdc00 && unit <= 0xdfff;

function continuationBytes(point: number): number {
  if (point < 0x80) return 0;
  if (point < 0x800) return 1;
  return point < 0x10000 ? 2 : 3;
}

export class TextEncoder {
  get encoding(): string {
    return "utf-8";
  }

  encode(input = ""): Uint8Array {
    const text = `${input}`;
    const bytes = new Uint8Array(3 * text.length);
    return bytes.slice(0, this.encodeInto(text, bytes).written);
  }

  encodeInto(source: string, destination: Uint8Array): { read: number; written: number } {
    if (!(destination instanceof Uint8Array)) throw new TypeError("the destination must be a Uint8Array");
    let read = 0;
    let written = 0;
    for (const character of `${source}`) {
      let point = character.codePointAt(0)!;
      if (isLeadSurrogate(point) || isTrailSurrogate(point)) point = REPLACEMENT;
      let following = continuationBytes(point);
      if (written + following >= destination.length) break;
      destination[written++] = FIRST_BYTE[following] | (point >> (6 * following));
      while (following-- > 0) destination[written++] = 0x80 | ((point >> (6 * following)) & 0x3f);
      read += character.length;
    }
    return { read, written };
  }
}

/** Takes a code point, or `null` for a malformed sequence. */
type Emit = (point: number | null) => void;

/** The state of one stream of bytes. */
interface Decoder {
  push(byte: number, emit: Emit): void;
  isInsideCharacter(): boolean;
}

class Utf8 implements Decoder {
  private point = 0;
  private needed = 0;
  /** The range of the next byte, which rules out overlong forms, surrogates and points above U+10FFFF. */
  private lower = 0x80;
  private upper = 0xbf;

  push(byte: number, emit: Emit): void {
    if (this.needed === 0) return this.begin(byte, emit);
    const fits = byte >= this.lower && byte <= this.upper;
    this.lower = 0x80;
    this.upper = 0xbf;
    if (fits) {
      this.point = (this.point << 6) | (byte & 0x3f);
      if (--this.needed === 0) emit(this.point);
    } else {
      this.needed = 0;
      emit(null);
      this.begin(byte, emit);
    }
  }

  private begin(byte: number, emit: Emit): void {
    if (byte < 0x80) return emit(byte);
    if (byte < 0xc2 || byte > 0xf4) return emit(null);
    this.needed = FIRST_BYTE.findLastIndex((first) => byte >= first);
    this.point = byte - FIRST_BYTE[this.needed];
    if (byte === 0xe0) this.lower = 0xa0;
    if (byte === 0xed) this.upper = 0x9f;
    if (byte === 0xf0) this.lower = 0x90;
    if (byte === 0xf4) this.upper = 0x8f;
  }

  isInsideCharacter(): boolean {
    return this.needed > 0;
  }
}

class Utf16 implements Decoder {
  private firstByte: number | null = null;
  private leadSurrogate: number | null = null;

  constructor(private readonly order: "little" | "big") {}

  push(byte: number, emit: Emit): void {
    if (this.firstByte === null) {
      this.firstByte = byte;
      return;
    }
    const unit = this.order === "big" ? (this.firstByte << 8) | byte : (byte << 8) | this.firstByte;
    const lead = this.leadSurrogate;
    this.firstByte = null;
    this.leadSurrogate = null;
    if (lead !== null) {
      if (isTrailSurrogate(unit)) return emit(0x10000 + ((lead - 0xd800) << 10) + (unit - 0xdc00));
      emit(null);
    }
    if (isLeadSurrogate(unit)) this.leadSurrogate = unit;
    else emit(isTrailSurrogate(unit) ? null : unit);
  }

  isInsideCharacter(): boolean {
    return this.firstByte !== null || this.leadSurrogate !== null;
  }
}

/** The characters of the bytes 0x80 to 0x9f. Every other byte is its own code point. */
const WINDOWS_CHARACTERS = "€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ";

const windows1252: Decoder = {
  push: (byte, emit) => emit(byte >= 0x80 && byte <= 0x9f ? WINDOWS_CHARACTERS.charCodeAt(byte - 0x80) : byte),
  isInsideCharacter: () => false,
};

const ENCODINGS: { name: string; aliases: string; start(): Decoder }[] = [
  { name: "utf-8", aliases: "utf8 unicode-1-1-utf-8 unicode11utf8 unicode20utf8 x-unicode20utf8", start: () => new Utf8() },
  { name: "utf-16le", aliases: "utf-16 ucs-2 unicode unicodefeff csunicode iso-10646-ucs-2", start: () => new Utf16("little") },
  { name: "utf-16be", aliases: "unicodefffe", start: () => new Utf16("big") },
  {
    name: "windows-1252",
    aliases:
      "latin1 l1 ascii us-ascii ansi_x3.4-1968 cp1252 x-cp1252 cp819 ibm819 csisolatin1 iso-8859-1 iso8859-1 iso88591 " +
      "iso_8859-1 iso_8859-1:1987 iso-ir-100",
    start: () => windows1252,
  },
];

function bytesOf(input: ArrayBufferLike | ArrayBufferView): Uint8Array {
  if (ArrayBuffer.isView(input)) return new Uint8Array(input.buffer, input.byteOffset, input.byteLength);
  if (input instanceof ArrayBuffer || input instanceof SharedArrayBuffer) return new Uint8Array(input);
  throw new TypeError("the input must be an ArrayBuffer or a view of one, such as a Uint8Array");
}

export class TextDecoder {
  readonly encoding: string;
  readonly fatal: boolean;
  readonly ignoreBOM: boolean;
  readonly #start: () => Decoder;
  /** The stream that the last call has left open. */
  #stream: { decoder: Decoder; isAtStart: boolean } | null = null;

  constructor(label = "utf-8", options?: { fatal?: boolean; ignoreBOM?: boolean }) {
    const wanted = `${label}`.replace(/^[\t\n\f\r ]+|[\t\n\f\r ]+$/g, "").toLowerCase();
    const found = ENCODINGS.find(({ name, aliases }) => name === wanted || aliases.split(" ").includes(wanted));
    if (!found) throw new RangeError(`the sandbox has no encoding "${label}"; it has ${ENCODINGS.map(({ name }) => name).join(", ")}`);
    this.encoding = found.name;
    this.fatal = Boolean(options?.fatal);
    this.ignoreBOM = Boolean(options?.ignoreBOM);
    this.#start = found.start;
  }

  decode(input: ArrayBufferLike | ArrayBufferView = new Uint8Array(), options?: { stream?: boolean }): string {
    const bytes = bytesOf(input);
    const stream = this.#stream ?? { decoder: this.#start(), isAtStart: true };
    this.#stream = options?.stream ? stream : null;
    let text = "";
    const points: number[] = [];
    const emit: Emit = (point) => {
      if (point === null && this.fatal) throw new TypeError(`the data are not valid ${this.encoding}`);
      const isMark = stream.isAtStart && point === BYTE_ORDER_MARK && !this.ignoreBOM;
      stream.isAtStart = false;
      if (!isMark) points.push(point ?? REPLACEMENT);
      if (points.length === CHUNK) text += String.fromCodePoint(...points.splice(0));
    };
    for (const byte of bytes) stream.decoder.push(byte, emit);
    if (!options?.stream && stream.decoder.isInsideCharacter()) emit(null);
    return text + String.fromCodePoint(...points);
  }
}
