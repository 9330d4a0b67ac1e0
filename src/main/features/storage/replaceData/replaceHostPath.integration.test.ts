// Runs the scripts that replace a host path in the local shell. A temporary folder stands for the node's root.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, realpathSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { FakeNode } from '#testing/backups/fakeNode.ts'
import { fastForward } from '#testing/fastForward.ts'
import {
  createHostFolder,
  EXIT_KEPT_PATH_SET_ASIDE,
  hostScripts,
  resolveHostTarget,
} from './replaceHostPath.ts'
import { EXIT_FOUND_INTERRUPTED, EXIT_SHARE_HAS_FILES, EXIT_SWAP_INCOMPLETE } from './replaceShareContents.ts'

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
    root,
    sh,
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
      'put mnt/disk/data/file x; mkdir -p srv/empty/.swarmdeck-before-1 etc; ln -s /mnt/disk srv/disk; ln -s ../etc srv/up; ln -s loop loop',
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

  describe('a file server’s entry', () => {
    const setup = 'put $staged/@eaDir/thumb backup; put srv/data/@eaDir/thumb old'

    it('is data in an ordinary folder', () => {
      const node = nodeWith(setup)
      expect(node.resolve('/srv/data')).toBe('folder 0 /srv/data')
      expect(node.run(hostScripts.swap)).toBe(0)
      expect(node.files()).toEqual(['./srv/before/@eaDir/thumb:old', './srv/data/@eaDir/thumb:backup'])
    })

    it('is left alone on NFS', () => {
      const node = nodeWith(setup)
      const onNfs = 'stat() { if [ "$1" = -f ]; then echo 6969; else command stat "$@"; fi; }'
      expect(node.run(`${onNfs}\n${hostScripts.swap}`)).toBe(0)
      expect(node.files()).toEqual(['./srv/data/@eaDir/thumb:old'])
    })

    it('is left alone in a mount point, which is its own work folder', () => {
      const node = nodeWith('put $staged/lost+found/1 backup; put srv/lost+found/1 old')
      const path = `${node.root}/srv`
      expect(node.sh(hostScripts.swap, path, STAGE, `${path}/.swarmdeck-before-1`, path).status).toBe(0)
      expect(node.files()).toEqual(['./srv/lost+found/1:old'])
    })
  })

  describe('after an interrupted swap', () => {
    const beforeOf = (attempt: number, name = 'data') =>
      `.swarmdeck-before-2026-01-01-00000${attempt}-${name}`

    /** The backup omits `lib/media`. */
    function interruptedNode() {
      const node = nodeWith('put srv/data/lib/media/film only; put srv/data/lib/file old')
      const run = (attempt: number, script: string, name = 'data') => {
        const srv = `${node.root}/srv`
        const folders = [`.swarmdeck-restoring-${attempt}`, `${srv}/${beforeOf(attempt, name)}`]
        return node.sh(script, srv, ...folders, `${srv}/${name}`, '', '', 'lib/media')
      }
      /** @param crashAt a pattern for the source of the `mv` command at which the node fails */
      const swap = (attempt: number, crashAt = 'never') => {
        const lib = `srv/.swarmdeck-restoring-${attempt}/volume/lib`
        node.sh(`mkdir -p ${lib}/media; printf backup >${lib}/file`)
        const crash = `mv() { case $1 in ${crashAt}) kill -9 $$; exit 137 ;; esac; command mv "$@"; }`
        return run(attempt, `${crash}\n${hostScripts.swap}`).status
      }
      return { ...node, run, swap }
    }

    it.each([
      [['*/volume/lib']],
      [['*/data/lib/media']],
      [['*before*/lib/media']],
      [['*/data/lib/media', '*/volume/lib']],
    ])(
      'the next restore moves an omitted folder back and removes the staged backups: crash at %j',
      (crashes) => {
        const node = interruptedNode()
        for (const [attempt, crashAt] of crashes.entries()) {
          node.swap(attempt, crashAt)
          expect(node.run(attempt, hostScripts.clean).status).toBe(EXIT_SWAP_INCOMPLETE)
        }
        expect(node.run(5, hostScripts.findInterrupted)).toMatchObject({
          status: EXIT_FOUND_INTERRUPTED,
          stdout: crashes.map((_, attempt) => `${beforeOf(attempt)}/`).join(''),
        })
        expect(node.swap(5)).toBe(0)
        expect(node.run(5, hostScripts.closeInterrupted).status).toBe(0)
        expect(node.run(5, hostScripts.clean).status).toBe(0)
        expect(node.output('cat srv/data/lib/media/film srv/data/lib/file')).toBe('onlybackup')
        expect(node.output(`cat srv/${beforeOf(0)}/lib/file; ls -A srv | grep restoring`)).toBe('old')
      },
    )

    it('keeps both versions if the omitted folder has new files', () => {
      const node = interruptedNode()
      node.swap(0, '*/data/lib/media')
      node.sh('printf new >srv/data/lib/media/film')
      node.swap(1)
      expect(node.run(1, hostScripts.closeInterrupted).status).toBe(EXIT_KEPT_PATH_SET_ASIDE)
      expect(node.output(`cat srv/data/lib/media/film srv/${beforeOf(0)}/lib/media/film`)).toBe('newonly')
    })

    it('ignores the swaps of other paths, and swaps that finished', () => {
      const node = interruptedNode()
      node.swap(0)
      expect(node.run(2, hostScripts.findInterrupted).status).toBe(0)
      node.swap(1, '*/volume/lib')
      for (const name of ['dat', '*', 'a-data'])
        expect(node.run(2, hostScripts.findInterrupted, name).status).toBe(0)
    })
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

  it.each([
    ['the staging folder is a link', `put outside/volume/file x; ln -s ../outside srv/${STAGE}`],
    ['the staged data is a link', `put outside/file x; mkdir srv/${STAGE}; ln -s "$PWD/outside" $staged`],
    ['the folder for the old content exists', 'put $staged backup; put srv/before/data older'],
  ])('changes nothing if %s', (_, setup) => {
    const node = nodeWith(`put srv/data old; ${setup}`)
    const before = node.files()
    expect([node.run(hostScripts.swap), node.files()]).toEqual([1, before])
  })

  it.each(['prepare', 'upload', 'clean', 'closeInterrupted'] as const)(
    'does not %s behind a link',
    (script) => {
      const node = nodeWith(
        `mkdir outside; ln -s outside srv; ${script === 'prepare' ? '' : 'put $staged/file x'}`,
      )
      expect(node.run(`cp() { :; }\n${hostScripts[script]}`)).toBe(1)
    },
  )

  it('keeps the staged file, and hides the old one from other users, if the swap cannot be undone', () => {
    const node = nodeWith('put $staged backup; put srv/data old')
    const failingMove = 'mv() { case $2 in */srv/data) return 1 ;; esac; command mv "$@"; }'
    expect(node.run(`${failingMove}\n${hostScripts.swap}`)).toBe(EXIT_SWAP_INCOMPLETE)
    expect(node.run(hostScripts.clean)).toBe(EXIT_SWAP_INCOMPLETE)
    expect(node.output('stat -c %a srv/before; cat srv/before/data')).toBe('700\nold')
  })

  it('never moves an omitted folder at the top level, because it may be a mount point', () => {
    const node = nodeWith('mkdir -p $staged/media; put srv/data/media/song old')
    const failingMove = 'mv() { case $1 in */media) return 1 ;; esac; command mv "$@"; }'
    expect(node.run(`${failingMove}\n${hostScripts.swap}`, '', '', 'media')).toBe(0)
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

describe('the target of a change', { tags: 'linux' }, () => {
  const { signal } = new AbortController()

  function setUp() {
    const node = new FakeNode()
    node.dockerRoot = '/mnt/disk/docker'
    node.write('/', { 'etc/ssh/': '', 'mnt/disk/docker/volumes/': '', 'srv/data/file': '', 'var/log/': '' })
    const links = { '/srv/keys': '../etc/ssh', '/srv/docker': '../mnt/disk/docker', '/run': 'srv/data' }
    for (const [path, target] of Object.entries(links)) symlinkSync(target, node.pathOf(path))
    const job = { host: node.host, image: 'busybox', logins: async () => null, volume: 'data' }
    const attributes = { owner: `${process.getuid?.()}`, mode: '710' }
    return {
      node,
      resolve: (path: string) => fastForward(() => resolveHostTarget(job, path, signal)),
      create: (path: string) => fastForward(() => createHostFolder(job, path, attributes, signal)),
    }
  }

  it.each([
    ['a link to a system folder', '/srv/keys'],
    ['a system path that is a link to data', '/run'],
    ['a folder inside Docker’s data, behind a link', '/srv/docker/volumes'],
    ['a folder that contains Docker’s data', '/mnt/disk'],
    ['a log folder', '/var/log/app'],
  ])('cannot be %s', async (_, path) => {
    await expect(setUp().resolve(path)).rejects.toThrow('belongs to the system')
  })

  it.each([
    ['a pipe', 'mkfifo srv/new', 'belongs to the system'],
    ['the result of a failed script', 'echo folder 0 /srv/new; exit 1', 'cannot be read'],
  ])('cannot be %s', async (_, setup, message) => {
    const { node, resolve } = setUp()
    node.onScript = (script) => `${setup}\n${script}`
    await expect(resolve('/srv/new')).rejects.toThrow(message)
  })

  it('is its own work folder if it is a mount point, so that nothing is copied to another disk', async () => {
    const { node, resolve } = setUp()
    node.onScript = (script) => `stat() { echo "$3"; }\n${script}`
    expect(await resolve('/srv/data')).toMatchObject({ workFolder: '/srv/data' })
  })

  it('of a new folder can be a log folder, but no other system path, and no existing folder', async () => {
    const { node, create } = setUp()
    const modeOf = (path: string): number => statSync(node.pathOf(path)).mode & 0o777
    const mode = modeOf('/srv/data')
    await create('/var/log/app')
    await create('/srv/data')
    await expect(create('/srv/keys/new')).rejects.toThrow('belongs to the system')
    expect([modeOf('/var/log/app'), modeOf('/srv/data')]).toEqual([0o710, mode])
    expect(existsSync(node.pathOf('/etc/ssh/new'))).toBe(false)
  })

  it('of a new folder is not changed if it has become a link', async () => {
    const { node, create } = setUp()
    node.onScript = (script) =>
      script === hostScripts.resolve ? script : `ln -s ../etc/ssh srv/new\n${script}`
    await expect(create('/srv/new')).rejects.toThrow('could not be created')
  })
})
