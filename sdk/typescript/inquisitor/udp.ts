import { Unavailable } from "./errors.ts";
import type { Host, Wire } from "./host.ts";
import { encode } from "./values.ts";

export interface UdpOptions {
  /** Milliseconds for each wait for an answer. The default is 2000. */
  timeout?: number;
  /** How often `ask` sends its request. The default is 3. */
  attempts?: number;
}

/** A UDP socket for one device. It is closed when `observe` returns. */
export class UdpSocket {
  private wire: Wire | undefined;
  private readonly timeout: number;
  private readonly attempts: number;

  constructor(
    private readonly host: Host,
    private readonly address: string,
    { timeout = 2000, attempts = 3 }: UdpOptions = {},
  ) {
    this.wire = host.openUdp(address, timeout);
    this.timeout = timeout;
    this.attempts = attempts;
  }

  /** Sends one datagram. */
  send(data: string | Uint8Array): void {
    this.open().write(encode(data));
  }

  /** The next datagram. */
  receive(): Uint8Array {
    return this.first(() => true) ?? this.silence();
  }

  /** Sends a request, again after each timeout, and returns the first datagram that answers it. Others are dropped. */
  ask(request: string | Uint8Array, isAnswer: (datagram: Uint8Array) => boolean): Uint8Array {
    for (let attempt = 0; attempt < this.attempts; attempt++) {
      this.send(request);
      const answer = this.first(isAnswer);
      if (answer) return answer;
    }
    return this.silence();
  }

  close(): void {
    this.wire?.close();
    this.wire = undefined;
  }

  private open(): Wire {
    if (!this.wire) throw new Error(`the socket for ${this.address} is closed; open it anew in each call of observe`);
    return this.wire;
  }

  private first(isWanted: (datagram: Uint8Array) => boolean): Uint8Array | undefined {
    const end = this.host.now() + this.timeout;
    for (let left = this.timeout; left > 0; left = end - this.host.now()) {
      const datagram = this.open().read(left);
      if (typeof datagram === "string") break;
      if (isWanted(datagram)) return datagram;
    }
    return undefined;
  }

  private silence(): never {
    throw new Unavailable(`${this.address} did not answer within ${this.timeout} ms`);
  }
}
