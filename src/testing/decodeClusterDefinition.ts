// Decrypts and decompresses the files of a cluster definition, like `age -d | zstd -d`. This lets tests check
// the files without relying on Swarmdeck's own reader.
import { readFileSync } from 'node:fs'
import { zstdDecompressSync } from 'node:zlib'
import { Decrypter } from 'age-encryption'
import { clusterDefinition, type ClusterDefinition } from '#shared/state/clusterDefinition.ts'

export async function decodeFile(path: string, passphrase: string): Promise<Buffer> {
  const decrypter = new Decrypter()
  decrypter.addPassphrase(passphrase)
  return zstdDecompressSync(await decrypter.decrypt(readFileSync(path)))
}

export async function decodeDefinition(manifestPath: string, passphrase: string): Promise<ClusterDefinition> {
  const content = await decodeFile(
    manifestPath.replace('manifest.json', 'definition.json.zst.age'),
    passphrase,
  )
  return clusterDefinition.parse(JSON.parse(content.toString()))
}
