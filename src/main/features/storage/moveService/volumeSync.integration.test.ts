// Runs the real scripts with this machine's GNU tools. The lab tests cover BusyBox.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import * as timers from '#shared/util/pause.ts'
import type { PipeCommand, Transfer } from '#core/transfer/transfer.ts'
import { createLocalShell } from '#testing/storage/localShell.ts'
import { isUntouched, parseFileList } from './fileList.ts'
import { BLOCK_BYTES } from './syncScripts.ts'
import type { VolumeShell } from './volumeShell.ts'
import { VolumeSync } from './volumeSync.ts'

const { signal } = new AbortController()
const DESCRIBE = `{ find . -exec stat -c '%N %f %h' {} +; find . -type f -exec md5sum {} + -exec stat -c '%n %Y' {} +; } | sort`

/** @param maxBytes each pipe silently loses its data after this many bytes */
function createFolders({ afterWrite = '', maxBytes = Infinity } = {}) {
  const root = mkdtempSync(join(tmpdir(), 'swarmdeck-sync-'))
  onTestFinished(() => void execFileSync('rm', ['-rf', root]))
  const sh = (side: string, script: string): string =>
    execFileSync('sh', ['-ec', script], { cwd: join(root, side), encoding: 'latin1' })
  for (const name of ['source', 'target', 'bin']) mkdirSync(join(root, name))
  // Flushing this machine's disk would slow down the test.
  sh('bin', 'ln -s /bin/true sync')
  const shell = (label: string): VolumeShell => createLocalShell(label, join(root, label), join(root, 'bin'))
  const pipe: Transfer['pipe'] = async (read, write, { onBytes }) => {
    const source = await run(shell(read.container), read)
    const data = source.stdout.subarray(0, maxBytes)
    onBytes?.(data.length)
    const target = await run(shell(write.container), write, data)
    sh('.', afterWrite)
    return { source, target, bytes: data.length }
  }
  return {
    sh,
    sync: new VolumeSync({ transfer: { pipe }, source: shell('source'), target: shell('target') }),
  }
}

async function run(shell: VolumeShell, { command, input }: PipeCommand, data: Uint8Array = Buffer.alloc(0)) {
  const output = shell.exec(command, Readable.from([input ?? '', data]), signal)
  const chunks: Buffer[] = []
  let next = await output.next()
  for (; next.done !== true; next = await output.next()) chunks.push(next.value)
  return { ...next.value, stdout: Buffer.concat(chunks) }
}

describe('copying a volume in passes', { tags: 'linux', timeout: 60_000 }, () => {
  test('the last pass sends only the changes, even if size and mtime are unchanged', async () => {
    const { sh, sync } = createFolders()
    sh(
      'source',
      String.raw`
      head -c 9000000 /dev/urandom >large; ln large large-link; head -c 6000000 large >shrinks; truncate -s 8M sparse
      mkdir a b folder; echo a >a/f; echo b >b/f; echo 1 >folder/f; echo 1 >file; echo 1 >small; ln small twin
      for name in 'line\nbreak' 'latin\351\205' 'back\\nslash' "it's \$(x) *" '\055rf'; do echo 1 >"./$(printf "$name")"; done
      ln -s /nowhere link; mkfifo fifo; touch -d @1000 small large a/f b/f; chmod 2750 a`,
    )
    await sync.runPass({ isLive: true, signal })
    expect(sh('target', DESCRIBE)).toBe(sh('source', DESCRIBE))

    sh(
      'source',
      `
      echo changed | dd of=large bs=1 seek=3000000 conv=notrunc status=none; echo 2 >small; touch -d @1000 small large
      mv a c; mv b a; mv c b; rm -r folder file fifo; mkdir file; ln -s a folder; ln -sfn other link; truncate -s 5000000 shrinks`,
    )
    let bytes = 0
    await sync.runPass({ isLive: false, signal, onBytes: (count) => void (bytes += count) })
    expect(sh('target', DESCRIBE)).toBe(sh('source', DESCRIBE))
    expect(bytes).toBeLessThan(4 * BLOCK_BYTES)

    expect(await sync.hasTargetChanged(signal)).toBe(false)
    sh('target', 'echo 3 >small; touch -d @1000 small')
    expect(await sync.hasTargetChanged(signal)).toBe(true)
  })

  test.each([
    ['a new file', 'touch new'],
    ['a removed file', 'rm small'],
    ['another mode', 'chmod 600 small'],
    ['one changed block', 'echo changed | dd of=large conv=notrunc status=none'],
  ])('notices %s on the target', async (_, change) => {
    const { sh, sync } = createFolders()
    sh('source', 'echo 1 >small; truncate -s 4M large')
    await sync.runPass({ isLive: false, signal })
    sh('target', change)
    expect(await sync.hasTargetChanged(signal)).toBe(true)
  })

  test.each([
    ['the target has an extra file', 'touch target/extra', /differs/],
    ['a file’s mode is not applied', 'ln -sf /bin/true bin/chmod; chmod 600 target/small', /differs/],
    ['the target cannot be flushed', 'ln -sf /bin/false bin/sync', /copy failed/],
  ])('the last pass fails if %s', async (_, afterWrite, message) => {
    const { sh, sync } = createFolders({ afterWrite })
    sh('source', 'echo 1 >small')
    await expect(sync.runPass({ isLive: false, signal })).rejects.toThrow(message)
  })

  test('does not take two missing checksums for a match', async () => {
    const { sh, sync } = createFolders()
    sh('source', 'echo 1 >small; ln -s /bin/true ../bin/md5sum')
    await expect(sync.runPass({ isLive: false, signal })).rejects.toThrow('differs')
    expect(await sync.hasTargetChanged(signal)).toBe(true)
  })

  test('copies the owner of a folder', { tags: 'root' }, async () => {
    const { sh, sync } = createFolders()
    sh('source', 'mkdir folder; chown 70:71 . folder')
    await sync.runPass({ isLive: false, signal })
    expect(sh('target', 'stat -c %u:%g . folder')).toBe('70:71\n70:71\n')
  })

  test('waits for the next second and flushes before a live checksum, so that a later write changes the ctime', async () => {
    const { sh, sync } = createFolders()
    sh('bin', `rm sync; echo 'touch "$PWD.flushed"' >sync; chmod +x sync; echo 1 >../source/small`)
    const wait = vi.spyOn(timers, 'pause').mockResolvedValue()
    await sync.runPass({ isLive: true, signal })
    expect(wait.mock.lastCall?.[0]).toBeGreaterThan(1000)
    expect(sh('.', 'ls')).toContain('source.flushed')
  })

  test('skips the holes of a sparse file', async () => {
    const { sh, sync } = createFolders()
    sh('source', 'truncate -s 30M sparse; echo data | dd of=sparse bs=1M seek=9 conv=notrunc status=none')
    await sync.runPass({ isLive: true, signal })
    expect(sh('target', DESCRIBE)).toBe(sh('source', DESCRIBE))
    expect(Number.parseInt(sh('target', 'du -k sparse'), 10) * 1024).toBeLessThan(3 * BLOCK_BYTES)
  })

  test('verifies files that are split among several checksum workers', async () => {
    const { sh, sync } = createFolders()
    sh('source', 'seq 3000 | split -l 1 -a 40')
    await sync.runPass({ isLive: false, signal })
    expect(sh('target', 'cat *')).toBe(sh('source', 'seq 3000'))
  })

  test('never accepts data that was cut off', async () => {
    const { sh, sync } = createFolders({ maxBytes: 1024 })
    sh('source', 'echo 1 >a; echo 2 >b; head -c 5000000 /dev/urandom >large')
    await sync.runPass({ isLive: true, signal })
    await expect(sync.runPass({ isLive: false, signal })).rejects.toThrow(
      /differs from the original in 1 file/,
    )
  })

  test.each([
    ['a small file is damaged', 'echo 2 >target/small'],
    ['a block is damaged', 'echo damaged | dd of=target/large conv=notrunc status=none'],
    ['something still writes to the source', 'touch source/new'],
  ])('the last pass fails if %s', async (_, damage) => {
    const { sh, sync } = createFolders({ afterWrite: damage })
    sh('source', 'echo 1 >small; ln -s small a; ln -s small b; head -c 5000000 /dev/urandom >large')
    await expect(sync.runPass({ isLive: false, signal })).rejects.toThrow(
      /differs from the original in [12] file/,
    )
  })
})

test.each([
  ['mode', '81a0 0:0 2 8 10 20 1:3 0:0'],
  ['owner', '81a4 0:1 2 8 10 20 1:3 0:0'],
  ['size', '81a4 0:0 3 8 10 20 1:3 0:0'],
  ['mtime', '81a4 0:0 2 8 11 20 1:3 0:0'],
  ['ctime', '81a4 0:0 2 8 10 21 1:3 0:0'],
  ['inode', '81a4 0:0 2 8 10 20 1:4 0:0'],
])('a file with another %s counts as changed', (_, changed) => {
  const [before, after] = ['81a4 0:0 2 8 10 20 1:3 0:0', changed].map((record) =>
    parseFileList(`41ed 0:0 0 0 0 0 1:2 0:0 .//\n${record} ./file//\n`).get('./file'),
  )
  expect(before && [isUntouched(before, before), isUntouched(before, after)]).toEqual([true, false])
})
