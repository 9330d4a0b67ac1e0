// RPC messages are small JSON frames. Both sides validate them and disconnect a peer that sends a malformed one.
import { z } from 'zod'
import { appErrorData } from '../errors.ts'

/** Increment this when the frame format changes, so that frames from an outdated client are rejected. */
export const FRAME_VERSION = 1

/** In UTF-16 code units. Sized for the largest request: a stack with a 5 MB file plus additional files. */
export const MAX_CLIENT_FRAME_LENGTH = 16 * 1024 * 1024

const v = z.literal(FRAME_VERSION)
/** Chosen by the client, and never reused on the same transport. */
const id = z.number().int().min(1)
/** For example, `services.list`. */
const method = z.string().min(1).max(200)
const credit = z.number().int().min(1).max(10_000)

export const clientFrame = z.discriminatedUnion('kind', [
  /** Requests a single `result` or `error`. */
  z.object({ v, kind: z.literal('call'), id, method, input: z.unknown().optional() }),
  /** Opens a stream. The server sends one `item` frame per credit, and finally `end` or `error`. */
  z.object({ v, kind: z.literal('listen'), id, method, input: z.unknown().optional(), credit }),
  /** Allows the server to send `credit` more items. */
  z.object({ v, kind: z.literal('credit'), id, credit }),
  /** Tells the server to send no more frames for this ID. */
  z.object({ v, kind: z.literal('cancel'), id }),
])
export type ClientFrame = z.infer<typeof clientFrame>

export const serverFrame = z.discriminatedUnion('kind', [
  z.object({ v, kind: z.literal('result'), id, value: z.unknown().optional() }),
  z.object({ v, kind: z.literal('item'), id, value: z.unknown().optional() }),
  z.object({ v, kind: z.literal('end'), id }),
  z.object({ v, kind: z.literal('error'), id, error: appErrorData }),
])
export type ServerFrame = z.infer<typeof serverFrame>

type Unversioned<F> = F extends unknown ? Omit<F, 'v'> : never

export function encodeFrame(frame: Unversioned<ClientFrame> | Unversioned<ServerFrame>): string {
  return JSON.stringify({ v: FRAME_VERSION, ...frame })
}

/** Returns null if the text is not a valid frame of this version. */
export function decodeClientFrame(text: string): ClientFrame | null {
  return text.length > MAX_CLIENT_FRAME_LENGTH ? null : decode(clientFrame, text)
}

/** Returns null if the text is not a valid frame of this version. */
export function decodeServerFrame(text: string): ServerFrame | null {
  return decode(serverFrame, text)
}

function decode<F>(schema: z.ZodType<F>, text: string): F | null {
  try {
    const parsed = schema.safeParse(JSON.parse(text))
    return parsed.success ? parsed.data : null
  } catch {
    return null
  }
}
