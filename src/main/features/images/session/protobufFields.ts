// Decodes a protobuf message without its schema.
import protobuf from 'protobufjs/minimal.js'

type Value = number | Uint8Array

/** Returns the values by protobuf field number. */
export function decodeFields(message: Uint8Array): Readonly<Record<number, readonly Value[] | undefined>> {
  const reader = protobuf.Reader.create(message)
  const found: Record<number, Value[]> = {}
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    const all = (found[tag >>> 3] ??= [])
    if ((tag & 7) === 0) all.push(Number(reader.uint64()))
    else if ((tag & 7) === 2) all.push(reader.bytes())
    else reader.skipType(tag & 7)
  }
  return found
}
export const bytesOf = (value: Value | undefined): Uint8Array =>
  value instanceof Uint8Array ? value : new Uint8Array()
export const textOf = (values: readonly Value[] | undefined): string =>
  Buffer.from(bytesOf(values?.[0])).toString('utf8')
