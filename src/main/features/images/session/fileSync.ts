// The sender of BuildKit's file sync (fsutil). It lists every file, and BuildKit requests those whose size, time or
// mode differs from its own copy. Requests name a file by its position in the list, so nothing else can be read.
import protobuf from 'protobufjs/minimal.js'
import type { TarEntry } from '#core/docker/tar.ts'
import type { GrpcCall } from './grpcServer.ts'
import { decodeFields } from './protobufFields.ts'

const PACKET = { stat: 0, request: 1, data: 2, finish: 3 } as const
/** gRPC limits a message to 4 MiB. */
const MAX_DATA_BYTES = 256 * 1024
/** The bits of Go's `os.FileMode`. */
const KIND_BITS = { file: 0, folder: 2 ** 31, link: 2 ** 27 }
const SPECIAL_BITS = [
  [0o4000, 2 ** 23],
  [0o2000, 2 ** 22],
  [0o1000, 2 ** 20],
] as const

export interface SyncSource {
  readonly entries: readonly TarEntry[]
  /** Returns nanoseconds since 1970. */
  timeOf(entry: TarEntry): Promise<bigint>
  /** Is called as soon as BuildKit requests the file. */
  onRequest?(entry: TarEntry): void
  read(entry: TarEntry): AsyncIterable<Uint8Array>
}

/** Returns false if BuildKit stopped the transfer. Errors of `source` are passed on. */
export async function syncFiles(call: GrpcCall, source: SyncSource): Promise<boolean> {
  const entries = toWalkOrder(source.entries)
  const packet = (type: number) => new protobuf.Writer().uint32(8).uint32(type)
  const sendList = async () => {
    for (const entry of entries)
      await call.send(
        packet(PACKET.stat)
          .uint32(18)
          .bytes(encodeStat(entry, await source.timeOf(entry)))
          .finish(),
      )
    await call.send(packet(PACKET.stat).finish())
  }
  const sendFile = async (id: number, entry: TarEntry) => {
    const data = () => packet(PACKET.data).uint32(24).uint32(id)
    for await (const chunk of source.read(entry))
      for (let at = 0; at < chunk.length; at += MAX_DATA_BYTES)
        await call.send(
          data()
            .uint32(34)
            .bytes(chunk.subarray(at, at + MAX_DATA_BYTES))
            .finish(),
        )
    await call.send(data().finish())
  }
  const failed = Promise.withResolvers<never>()
  let sending = Promise.resolve()
  const enqueue = (work: () => Promise<void>) => (sending = sending.then(work)).catch(failed.reject)
  const receive = async (): Promise<boolean> => {
    for await (const message of call.messages) {
      const { 1: [type] = [], 3: [id = 0] = [] } = decodeFields(message)
      const entry = entries[Number(id)]
      if (type === PACKET.finish) return call.send(packet(PACKET.finish).finish()).then(() => true)
      if (type !== PACKET.request || entry?.content.kind !== 'file') break
      source.onRequest?.(entry)
      void enqueue(() => sendFile(Number(id), entry))
    }
    return false
  }
  void enqueue(sendList)
  return Promise.race([receive(), failed.promise])
}

/** BuildKit needs each folder before its content, and the names in a folder in the order of their bytes. */
function toWalkOrder(entries: readonly TarEntry[]): TarEntry[] {
  const byPath = new Map(entries.map((entry) => [entry.path, entry]))
  // This also visits the folders that it adds.
  for (const path of byPath.keys()) {
    const parent = path.slice(0, Math.max(0, path.lastIndexOf('/')))
    if (parent !== '' && !byPath.has(parent))
      byPath.set(parent, { path: parent, mode: 0o755, content: { kind: 'folder' } })
  }
  return [...byPath.values()]
    .map((entry) => [Buffer.from(entry.path).toString('latin1').replaceAll('/', '\0'), entry] as const)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([, entry]) => entry)
}

function encodeStat({ path, mode, content }: TarEntry, timeNs: bigint): Uint8Array {
  const special = SPECIAL_BITS.reduce((sum, [unix, go]) => sum + (mode & unix ? go : 0), 0)
  const time = { low: Number(timeNs & 0xffff_ffffn), high: Number(timeNs >> 32n), unsigned: false }
  const stat = new protobuf.Writer().uint32(10).string(path)
  stat.uint32(16).uint32(KIND_BITS[content.kind] + special + (mode & 0o777))
  if (content.kind === 'file') stat.uint32(40).int64(content.size)
  if (content.kind === 'link')
    stat.uint32(40).int64(Buffer.byteLength(content.target)).uint32(58).string(content.target)
  return stat.uint32(48).int64(time).finish()
}
