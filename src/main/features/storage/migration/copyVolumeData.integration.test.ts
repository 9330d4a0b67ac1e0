// @module-tag linux
// @module-tag root
// Copies with real files, scripts and users. The fake node maps users as an NFS server does.
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { FakeNode } from '#testing/backups/fakeNode.ts'
import { NFS_OPTIONS } from '#testing/backups/servicesAndVolumesFixture.ts'
import { fastForward } from '#testing/fastForward.ts'
import { runToEnd } from '#core/actions/steps.ts'
import type { CopyMode } from './copyScript.ts'
import { copyVolumeData } from './copyVolumeData.ts'

const FILES = 'mkdir -m 770 from/own; echo secret >from/own/a; chmod 640 from/own/a; chown -R 33:33 from/own'

function createVolumes(share: 'from' | 'to', setup: string, { isAll = false, rootDatabase = '' } = {}) {
  const node = new FakeNode()
  const sh = (script: string) =>
    execFileSync('sh', ['-ec', script], { cwd: node.root, encoding: 'utf8' }).trim()
  node.pathOf = (name) => `${node.root}/${name}`
  sh(`umask 022; chmod 755 .; mkdir from to; chmod 777 ${share}; ${FILES}; ${setup}`)
  node.intercept = () => {
    // The anonymous volume of a dry run is the same share.
    for (const mount of node.created.at(-1)?.config.HostConfig.Mounts ?? []) mount.Source ||= 'to'
  }
  // A process has one user for both folders, so root keeps its rights if it writes to a local volume.
  node.mapUser = (user, { config }) => {
    if (config.HostConfig.Mounts.at(-1)?.Source !== share) return user
    return user.replaceAll(isAll ? /\d+/g : /\b0\b/g, '65534')
  }
  const spec = (name: string) => ({
    name,
    driver: 'local',
    options: name === share ? NFS_OPTIONS : {},
    labels: {},
  })
  const request = {
    from: spec('from'),
    to: spec('to'),
    image: 'web:1',
    logins: toolsWith({}).logins,
    rootDatabase: rootDatabase || undefined,
  }
  const copy = (mode: CopyMode) =>
    fastForward(() => runToEnd(copyVolumeData(node.host, { ...request, mode }, new AbortController().signal)))
  return { sh, copy }
}

test.each([
  ['to', ':', '0:0 777'],
  ['to', 'chown 33:33 to; chmod 700 to', '33:33 700'],
  ['to', 'touch from/PG_VERSION; chown -R 33:33 from to; chmod 700 from', '33:33 700'],
  ['from', 'chmod 751 from; chgrp 33 from', '0:33 751'],
  ['from', 'chown 33:33 from; chmod 700 from', '33:33 700'],
] as const)('copies private files %s a share with root_squash, after "%s"', async (share, setup, root) => {
  const { sh, copy } = createVolumes(share, setup)
  await copy('check')
  await copy('verify')
  expect(sh('cd to; stat -c "%u:%g %a" . own own/a; cat own/a')).toBe(`${root}\n33:33 770\n33:33 640\nsecret`)
})

test('copies the files of several owners to a share with all_squash', async () => {
  const { sh, copy } = createVolumes('to', 'chown 34 from/own/a; chmod -R o+rX from', { isAll: true })
  await copy('verify')
  expect(sh('cat to/own/a')).toBe('secret')
})

test.each([
  ['to', 'touch from/other', {}, 'several owners'],
  ['to', 'chmod 755 to', {}, 'does not let user 33 write'],
  ['to', 'chmod 0 from/own/a', {}, 'no single user can read'],
  ['to', 'touch from/PG_VERSION; chown -R 33:33 from', {}, 'PostgreSQL must own the folder'],
  ['to', 'mv from/own/a from/own/PG_VERSION', { isAll: true }, 'PostgreSQL must own its files'],
  ['to', ':', { rootDatabase: 'db' }, 'db starts as root'],
  ['from', 'mkdir -m 700 from/own/other; chown 34 from/own/other', {}, 'no single user can read'],
  ['from', 'touch from/other', {}, 'several owners'],
] as const)(
  'the dry run refuses a copy %s a share after "%s" with %o',
  async (share, setup, options, message) => {
    const { sh, copy } = createVolumes(share, setup, options)
    await expect(copy('check')).rejects.toMatchObject({
      message: expect.stringContaining(message),
      hint: expect.stringContaining('_squash'),
    })
    expect(sh('ls -A to')).toBe('')
  },
)
