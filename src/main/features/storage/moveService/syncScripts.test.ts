// @module-tag linux
// Runs single scripts. `volumeSync.integration.test.ts` tests whole passes.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { LIST_SCRIPT, parseFileList } from './fileList.ts'
import { probeScript, FLUSH_SCRIPT, hasContent, hashScript, listBlocks, parseHashes } from './syncScripts.ts'

let cwd: string
beforeEach(() => void (cwd = mkdtempSync(join(tmpdir(), 'swarmdeck-scripts-'))))
afterEach(() => rmSync(cwd, { recursive: true }))

const sh = (script: string): string => execFileSync('sh', ['-ec', script], { cwd, encoding: 'latin1' })

test('checksums cover a link’s target, a file with a backslash in its name, and the end of each block', () => {
  sh(String.raw`ln -s a link; echo 1 >'a\b'; truncate -s 4194305 large`)
  const files = [...parseFileList(sh(LIST_SCRIPT)).values()].filter(hasContent)
  const selection = new Map(files.map((file) => [file, listBlocks(file)]))
  const before = parseHashes(selection, sh(hashScript(selection)))
  sh(
    String.raw`ln -sf b link; echo 2 >'a\b'; printf xx | dd of=large bs=1 seek=4194303 conv=notrunc status=none`,
  )
  const after = parseHashes(selection, sh(hashScript(selection)))
  const changed = [...selection].flatMap(([file, blocks]) =>
    blocks.flatMap((block) => (before(file, block) === after(file, block) ? [] : `${file.path} ${block}`)),
  )
  expect(changed).toEqual([String.raw`./a\b 0`, './large 3', './large 4', './link 0'])
})

test.each([
  [
    'the file system of a single file',
    'touch volume; sync() { echo "sync $*"; }',
    'sync -f .\nsync -f volume\n',
  ],
  ['everything if sync has no -f option', 'sync() { [ $# = 0 ] && echo sync; }', 'sync\n'],
])('flushes %s', (_, setup, output) => {
  expect(sh(`${setup}\n${FLUSH_SCRIPT}`)).toBe(output)
})

test('an image with uutils is not used as a helper', () => {
  expect(sh(probeScript([]))).toMatch(/ready\n$/)
  expect(() => sh(`stat() { echo 'stat (uutils coreutils) 0.8.0'; }\n${probeScript([])}`)).toThrow('failed')
})
