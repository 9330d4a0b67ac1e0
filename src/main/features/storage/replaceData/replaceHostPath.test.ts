// Runs the scripts that replace a host path in the local shell. A temporary folder stands for the node's root.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { EXIT_KEPT_PATH_SET_ASIDE, hostScripts } from './replaceHostPath.ts'
import { EXIT_SHARE_HAS_FILES } from './replaceShareContents.ts'

const STAGE = '.swarmdeck-restoring-1'

/** @param setup a script that runs in the root. `put PATH TEXT` creates a file with its folders. */
function nodeWith(setup: string) {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'swarmdeck-host-')))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const sh = (script: string, ...args: string[]) =>
    spawnSync('sh', ['-c', script, 'test', ...args], { cwd: root, encoding: 'utf8' })
  sh(`put() { mkdir -p "$(dirname "$1")"; printf %s "$2" >"$1"; }; staged=srv/${STAGE}/volume; ${setup}`)
  const paths = [`${root}/srv`, STAGE, `${root}/srv/before`, `${root}/srv/data`]
  return {
    output: (script: string) => sh(script).stdout.trim(),
    resolve: (path: string) => sh(hostScripts.resolve, root, path).stdout.trim(),
    run: (script: string, ...kept: string[]) => sh(script, ...paths, ...kept).status,
    fill: () => sh(hostScripts.fill, ...paths.with(2, '')).status,
    /** Omits the staging folder. */
    files: () => sh(`grep -r '' . --exclude-dir ${STAGE} | LC_ALL=C sort`).stdout.trim().split('\n'),
  }
}

describe('replacing a host path', { tags: 'linux' }, () => {
  it('resolves links inside the node’s root', () => {
    const node = nodeWith(
      'put mnt/disk/data/file x; mkdir -p srv/empty/lost+found etc; ln -s /mnt/disk srv/disk; ln -s ../etc srv/up; ln -s loop loop',
    )
    const paths = ['/srv/disk/data', '/srv/disk/data/file', '/srv/empty', '/srv/up/new/folder', '/loop']
    expect(paths.map(node.resolve)).toEqual([
      'folder 0 /mnt/disk/data',
      'file 0 /mnt/disk/data/file',
      'empty 0 /srv/empty',
      'missing 0 /etc/new/folder',
      '',
    ])
  })

  it('creates a missing folder with its mode', () => {
    const node = nodeWith('put $staged/file backup; chmod 750 $staged')
    expect(node.run(hostScripts.swap)).toBe(0)
    expect(node.files()).toEqual(['./srv/data/file:backup'])
    expect(node.output('stat -c %a srv/data; ls srv')).toBe('750\ndata')
  })

  it('sets the content of a folder aside, and keeps the folder itself', () => {
    const node = nodeWith(
      'put $staged/file backup; chmod 750 $staged; put srv/data/file old; put srv/data/.extra old',
    )
    const inode = node.output('stat -c %i srv/data')
    expect([node.run(hostScripts.swap), node.run(hostScripts.clean)]).toEqual([0, 0])
    expect(node.files()).toEqual([
      './srv/before/.extra:old',
      './srv/before/file:old',
      './srv/data/file:backup',
    ])
    expect(node.output('stat -c "%i %a" srv/data; ls -A srv')).toBe(`${inode} 750\nbefore\ndata`)
  })

  it('sets a single file aside', () => {
    const node = nodeWith('put $staged backup; put srv/data old')
    expect(node.run(hostScripts.swap)).toBe(0)
    expect(node.files()).toEqual(['./srv/before/data:old', './srv/data:backup'])
  })

  it('puts a file back if the backup cannot take its place', () => {
    const node = nodeWith('put $staged backup; put srv/data old')
    const failingMove = 'mv() { case $1 in */volume) return 1 ;; esac; command mv "$@"; }'
    expect([node.run(`${failingMove}\n${hostScripts.swap}`), node.run(hostScripts.clean)]).toEqual([1, 0])
    expect(node.files()).toEqual(['./srv/data:old'])
  })

  it.each(['put $staged backup; put srv/data old', 'put $staged/file backup; put srv/data/other old'])(
    'does not fill a path with content: %s',
    (setup) => {
      const node = nodeWith(setup)
      const before = node.files()
      expect(node.fill()).toBe(EXIT_SHARE_HAS_FILES)
      expect(node.files()).toEqual(before)
    },
  )

  it('leaves omitted paths in place, and creates those that the node lacks', () => {
    const node = nodeWith(`
      mkdir -p $staged/media $staged/a/films $staged/cache; put $staged/a/file backup; put $staged/conf backup
      for each in media/song a/films/film a/file conf a/new.conf; do put srv/data/$each old; done`)
    const owner = node.output('stat -c %u:%g .')
    const kept = [
      ['', '', 'media'],
      ['', '', 'a/films'],
      [owner, '710', 'cache'],
      ['?', '', 'conf'],
      ['?', '', 'a/new.conf'],
    ]
    expect([node.run(hostScripts.swap, ...kept.flat()), node.run(hostScripts.clean)]).toEqual([0, 0])
    expect(node.files()).toEqual([
      './srv/before/a/file:old',
      './srv/before/conf:old',
      './srv/data/a/file:backup',
      './srv/data/a/films/film:old',
      './srv/data/a/new.conf:old',
      './srv/data/conf:backup',
      './srv/data/media/song:old',
    ])
    expect(node.output('stat -c %a srv/data/cache')).toBe('710')
  })

  it('follows no link in the old content or in the backup', () => {
    const node = nodeWith(`
      put outside/secret safe; put outside/films/film safe; put $staged/linked/secret backup
      put srv/data/a/films/film old; ln -s ../../outside srv/data/linked; ln -s "$PWD/outside" $staged/a`)
    const mode = node.output('stat -c %a outside/films')
    const owner = node.output('stat -c %u:%g .')
    expect(node.run(hostScripts.swap, '', '', 'linked/films', owner, '700', 'a/films')).toBe(
      EXIT_KEPT_PATH_SET_ASIDE,
    )
    expect(node.files()).toEqual([
      './outside/films/film:safe',
      './outside/secret:safe',
      './srv/before/a/films/film:old',
      './srv/data/linked/secret:backup',
    ])
    expect(node.output('stat -c %a outside/films')).toBe(mode)
  })

  it.each(['srv/data', 'srv'])('changes nothing if %s has become a link', (path) => {
    const node = nodeWith(
      `put $staged/file backup; put srv/data/file old; mv ${path} outside; ln -s "$PWD/outside" ${path}`,
    )
    const before = node.files()
    expect(node.run(hostScripts.swap)).toBe(1)
    expect(node.files()).toEqual(before)
  })
})
