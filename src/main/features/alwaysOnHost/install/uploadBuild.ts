// Copies this app's own build to the server. Node.js unpacks it there, because minimal systems have no tar.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import type { Shell } from '#core/hosts/host.ts'
import { readBuild, type Build } from '#core/platform/build.ts'
import { relativePosixPath } from '#core/platform/paths.ts'
import { BUILD_DIR_PREFIX, INSTALL_DIR } from '#core/platform/servicePaths.ts'
import { NODE_PATH } from './nodeRuntime.ts'

export const getBuildDir = ({ id }: Build): string => BUILD_DIR_PREFIX + id

/** The input is one line with each file's path and size, followed by the contents. gzip detects truncation. */
const UNPACK_PROGRAM = `
const data = zlib.gunzipSync(fs.readFileSync(0))
let offset = data.indexOf(10) + 1
for (const [name, size] of JSON.parse(data.subarray(0, offset))) {
  fs.mkdirSync(path.dirname(name), { recursive: true })
  fs.writeFileSync(name, data.subarray(offset, (offset += size)))
}`

export async function uploadBuild(
  shell: Shell,
  build: Build,
  version: string,
  signal: AbortSignal,
): Promise<void> {
  const input = Readable.from(await promisify(gzip)(pack(build, version)))
  const folder = getBuildDir(build)
  // `cat` gives Node.js a blocking pipe, which it can read synchronously.
  const script = `set -e
umask 022
rm -rf ${INSTALL_DIR}/upload.*
part=$(mktemp -d ${INSTALL_DIR}/upload.XXXXXX)
trap 'rm -rf "$part"' EXIT
cd "$part"
cat | ${NODE_PATH} -e ${shellQuote(UNPACK_PROGRAM)}
chmod 755 .
sync -f .
rm -rf ${folder}
mv "$part" ${folder}`
  await shell.runOrThrow(script, { signal, asRoot: true, input })
}

function pack({ id, outDir }: Build, version: string): Buffer {
  const files = readdirSync(outDir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !/^\.|\.map$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
    .map((path) => ({ name: `out/${relativePosixPath(outDir, path)}`, content: readFileSync(path) }))
  if (readBuild(outDir)?.id !== id)
    throw new AppError('engine.conflict', 'Swarmdeck’s files have changed since it started.', {
      hint: 'Restart Swarmdeck, then try again.',
    })
  const manifest = JSON.stringify({ name: 'swarmdeck', version, type: 'module' })
  files.push({ name: 'package.json', content: Buffer.from(manifest) })
  const index = JSON.stringify(files.map(({ name, content }) => [name, content.length]))
  return Buffer.concat([Buffer.from(`${index}\n`), ...files.map(({ content }) => content)])
}
