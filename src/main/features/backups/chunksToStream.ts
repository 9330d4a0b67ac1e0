export async function* chunksToStream(
  ...chunks: readonly (Uint8Array | string)[]
): AsyncIterable<Uint8Array> {
  for (const chunk of chunks) yield Buffer.from(chunk)
}
