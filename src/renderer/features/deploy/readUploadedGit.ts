// Reads what Git knows about a folder that the user has chosen in a browser, which cannot run Git.
import ignore from 'ignore'
import type { Selection } from '../stacks/editor/readFiles.ts'

export async function readUploadedGit({ files, git = [] }: Selection) {
  const find = (name: string) => git.find(({ path }) => path === `.git/${name}`)?.file
  const read = async (name: string) => (await find(name)?.text()) ?? ''
  const head = (await read('HEAD')).trim().replace('ref: ', '')
  const packed = (await read('packed-refs')).split(/\r?\n/).find((line) => line.endsWith(` ${head}`))
  const commit = /^(?:[\da-f]{64}|[\da-f]{40})\b/.exec((await read(head)) || packed || head)?.[0]

  // Later rules win, and a folder's rules override those of its parents.
  const rules = ignore({ ignorecase: false, allowRelativePaths: true }).add(await read('info/exclude'))
  for (const { path, file } of files.toSorted((a, b) => a.path.length - b.path.length))
    if (file.name === '.gitignore')
      rules.add(
        (await file.text()).split(/\r?\n/).map((line) => toRootRule(line, path.slice(0, -file.name.length))),
      )

  // A split index lists only its recent changes.
  const index = git.some(({ path }) => path.startsWith('.git/sharedindex.')) ? undefined : find('index')
  const tracked =
    index && commit ? readIndex(await index.arrayBuffer(), commit.length / 2) : new Map<string, boolean>()
  return { commit, tracked, isIgnored: (path: string) => rules.ignores(path) }
}

function toRootRule(line: string, folder: string): string {
  const [, negation = '', pattern = ''] = /^(!?)(.*)/.exec(line) ?? []
  if (folder === '' || pattern.trim() === '' || line.startsWith('#')) return line
  const depth = /\/./.test(pattern.trimEnd()) ? '' : '**/'
  return `${negation}/${folder.replaceAll(/[\\*?[]/g, '\\$&')}${depth}${pattern.replace(/^\//, '')}`
}

/** By path, whether the file is executable. Empty unless the index has version 2 or 3. See gitformat-index(5). */
function readIndex(buffer: ArrayBuffer, hashBytes: number): Map<string, boolean> {
  const [view, bytes, paths] = [new DataView(buffer), new Uint8Array(buffer), new Map<string, boolean>()]
  if (bytes.length < 12 || ![2, 3].includes(view.getUint32(4))) return paths
  for (let count = view.getUint32(8), entry = 12; count > 0; count--) {
    const flags = entry + 40 + hashBytes
    const name = flags + ((bytes[flags] ?? 0) & 0x40 ? 4 : 2)
    const end = bytes.indexOf(0, name)
    if (end < 0) return new Map()
    paths.set(
      new TextDecoder().decode(bytes.subarray(name, end)).normalize(),
      view.getUint32(entry + 24) === 0o100755,
    )
    entry += (end - entry + 8) & ~7
  }
  return paths
}
