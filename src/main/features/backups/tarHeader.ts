// Reads the fields of a tar header.
export const BLOCK_BYTES = 512

/** The start and end of each field. */
const FIELDS = {
  name: [0, 100],
  mode: [100, 108],
  uid: [108, 116],
  gid: [116, 124],
  size: [124, 136],
  checksum: [148, 156],
  type: [156, 157],
  ownerNames: [265, 329],
  prefix: [345, 500],
} as const
export type TarField = keyof typeof FIELDS

export const padded = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES

/** Writing to the result changes the header. */
export const getField = (header: Buffer, field: TarField): Buffer => header.subarray(...FIELDS[field])

export const readText = (header: Buffer, field: TarField): string =>
  getField(header, field).toString('latin1').split('\0', 1)[0] ?? ''

/** A large number, such as a size of 8 GiB, is binary and marked by the first bit. */
export function readNumber(header: Buffer, field: TarField): number {
  const bytes = getField(header, field)
  return bytes[0] === 0x80 ? bytes.readUIntBE(bytes.length - 6, 6) : Number.parseInt(bytes.toString(), 8) || 0
}
