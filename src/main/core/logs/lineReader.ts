// Parses `TIME DETAILS TEXT` frames into lines. Rejoins long lines that Docker split, and truncates them at 1
// MiB.
import type { LogLine } from '#shared/model/containers/logLine.ts'
import { NODE_ID_LABEL, SERVICE_ID_LABEL, TASK_ID_LABEL } from '#shared/util/dockerLabels.ts'
import type { Frame } from './frameReader.ts'

export type Line = Omit<LogLine, 'seq'>

export const MAX_LINE_BYTES = 1_048_576
/** Docker splits a long log line into pieces of this size. */
export const PIECE_BYTES = 16_384

interface ParsedFrame extends LineOrigin {
  readonly at: string
  readonly text: Buffer
}

interface PartialLine {
  readonly head: ParsedFrame
  readonly stream: Line['stream']
  readonly pieces: Buffer[]
  bytes: number
}

/** The task that wrote a line. Container logs do not include these IDs, so the caller must supply them. */
export type LineOrigin = Pick<Line, 'taskId' | 'serviceId' | 'nodeId'>

/** Parses the frames of one response, in order. */
export class LineReader {
  readonly #origin: LineOrigin | null
  /**
   * Incomplete long lines, keyed by task and stream. All pieces of a line have the same timestamp, and only
   * the last piece ends with a line break.
   */
  readonly #unfinished = new Map<string, PartialLine>()
  /** Caches the parsed task, service and node IDs, keyed by the DETAILS field of the frame. */
  readonly #originCache = new Map<string, LineOrigin>()
  /** The number of pieces read so far. Docker's `tail` option counts each piece of a long line as a line. */
  pieces = 0

  constructor(origin: LineOrigin | null = null) {
    this.#origin = origin
  }

  push(frame: Frame): Line[] {
    if (frame.source === 'system') return []
    const hasLineBreak = frame.payload.at(-1) === 0x0a
    const parsed = this.#parse(hasLineBreak ? frame.payload.subarray(0, -1) : frame.payload)
    if (parsed === null) return []
    this.pieces += 1
    const stream = frame.source
    if (hasLineBreak && this.#unfinished.size === 0)
      return [toLine({ head: parsed, stream, pieces: [parsed.text], bytes: parsed.text.length })]
    const key = `${parsed.taskId}/${stream}`
    const lines: Line[] = []
    let line = this.#unfinished.get(key)
    if (line !== undefined && line.head.at !== parsed.at) {
      lines.push(toLine(line))
      line = undefined
    }
    const isContinuation = line !== undefined
    line ??= { head: parsed, stream, pieces: [], bytes: 0 }
    // Bytes beyond the limit are counted but not stored.
    if (line.bytes <= MAX_LINE_BYTES) line.pieces.push(parsed.text)
    line.bytes += parsed.text.length
    // Docker splits a long line into pieces of PIECE_BYTES. A first piece that is shorter than PIECE_BYTES is
    // therefore a complete line, even if it has no line break.
    if (!hasLineBreak && (isContinuation || parsed.text.length >= PIECE_BYTES))
      this.#unfinished.set(key, line)
    else {
      this.#unfinished.delete(key)
      lines.push(toLine(line))
    }
    return lines
  }

  end(): Line[] {
    const lines = [...this.#unfinished.values()].map(toLine)
    this.#unfinished.clear()
    return lines
  }

  #parse(payload: Buffer): ParsedFrame | null {
    const timeEnd = payload.indexOf(0x20)
    if (timeEnd < 0) return null
    const at = payload.toString('latin1', 0, timeEnd)
    if (!/^\d{4}-\d{2}-\d{2}T/.test(at)) return null
    if (this.#origin !== null) return { at, ...this.#origin, text: joinPieces(payload, timeEnd + 1) }
    let detailsEnd = payload.indexOf(0x20, timeEnd + 1)
    if (detailsEnd < 0) detailsEnd = payload.length
    const details = payload.toString('utf8', timeEnd + 1, detailsEnd)
    const origin = this.#originCache.get(details) ?? parseOrigin(details)
    if (origin === null)
      return { at, taskId: '', serviceId: '', nodeId: '', text: payload.subarray(timeEnd + 1) }
    this.#originCache.set(details, origin)
    return { at, ...origin, text: joinPieces(payload, detailsEnd + 1) }
  }
}

/** Parses `${NODE_ID_LABEL}=…,com.docker.swarm.service.id=…`. Returns null if there is no task ID. */
function parseOrigin(details: string): LineOrigin | null {
  const attributes = new Map(
    details.split(',').map((pair): [string, string] => {
      const cut = pair.indexOf('=')
      return [pair.slice(0, cut), pair.slice(cut + 1)]
    }),
  )
  const taskId = attributes.get(TASK_ID_LABEL)
  if (taskId === undefined) return null
  return {
    taskId,
    serviceId: attributes.get(SERVICE_ID_LABEL) ?? '',
    nodeId: attributes.get(NODE_ID_LABEL) ?? '',
  }
}

/**
 * Docker splits long lines into pieces and puts the timestamp and details before each piece. In raw TTY
 * output, these prefixes end up in the middle of the line, so this function removes them.
 */
function joinPieces(payload: Buffer, textFrom: number): Buffer {
  const text = payload.subarray(textFrom)
  if (text.length < PIECE_BYTES) return text
  const head = payload.subarray(0, textFrom)
  const pieces: Buffer[] = []
  let from = 0
  for (let next = text.indexOf(head); next >= 0; next = text.indexOf(head, from)) {
    pieces.push(text.subarray(from, next))
    from = next + head.length
  }
  return Buffer.concat([...pieces, text.subarray(from)])
}

function toLine({ head, stream, pieces, bytes }: PartialLine): Line {
  const cut = bytes > MAX_LINE_BYTES
  const [first = Buffer.alloc(0)] = pieces
  const whole = pieces.length === 1 ? first : Buffer.concat(pieces)
  // Truncating can split a multibyte character. With `stream: true`, the decoder omits the incomplete
  // character instead of emitting a replacement character.
  const text = cut
    ? new TextDecoder().decode(whole.subarray(0, MAX_LINE_BYTES), { stream: true })
    : whole.toString('utf8')
  const { at, taskId, serviceId, nodeId } = head
  return { at, stream, taskId, serviceId, nodeId, text, cut }
}

/** Pads a timestamp to nanoseconds so that it sorts as a string. `Date` only has millisecond precision. */
export function toSortKey(at: string): string {
  // Fast path for Docker's format, which already has nine digits.
  if (at.length === 30) return at.slice(0, 29)
  const [, seconds = at, fraction = ''] = /^([^.Z]+)(?:\.(\d+))?Z$/.exec(at) ?? []
  return `${seconds}.${fraction.padEnd(9, '0')}`
}
