// A small file system for each simulated container, shared by its terminal and the archive endpoints.
import type { DemoTask } from './swarmObjectSchemas.ts'

export interface DemoFile {
  readonly kind: 'file' | 'folder' | 'link'
  readonly mode: number
  readonly uid: number
  readonly gid: number
  /** Epoch milliseconds. */
  readonly modifiedMs: number
  readonly content: Buffer
  /** The target of a symbolic link. */
  readonly target: string
}

const filesByTask = new WeakMap<DemoTask, DemoFiles>()

/** @param name the service name, such as `shop_web` */
export function filesOf(task: DemoTask, name: string): DemoFiles {
  const cached = filesByTask.get(task)
  if (cached !== undefined) return cached
  const files = new DemoFiles(task, name)
  filesByTask.set(task, files)
  return files
}

const filesByCluster = new WeakMap<object, Map<string, DemoFiles>>()

/** Every volume and host folder starts with the files of a small app. */
export function filesOfVolume(cluster: object, name: string, mountPath: string): DemoFiles {
  const volumes = filesByCluster.get(cluster) ?? new Map<string, DemoFiles>()
  filesByCluster.set(cluster, volumes)
  const cached = volumes.get(name)
  if (cached !== undefined) return cached
  const files = new DemoFiles(
    { id: name, containerId: null, createdMs: Date.now() - 3600_000, addressTail: 0 },
    name,
  )
  files.move('/app', mountPath)
  files.move('/usr/bin/node', `${mountPath}/data.bin`)
  volumes.set(name, files)
  return files
}

export class DemoFiles {
  /** The paths that were written after the container's start. */
  readonly written = new Set<string>()
  readonly #all = new Map<string, DemoFile>()

  constructor(task: Pick<DemoTask, 'id' | 'containerId' | 'createdMs' | 'addressTail'>, name: string) {
    const imageBuiltMs = task.createdMs - 9 * 86_400_000
    const add = (path: string, overrides: Partial<DemoFile>): void => {
      const isAppFile = path.startsWith('/app')
      this.#all.set(path, {
        kind: 'file',
        mode: overrides.kind === 'folder' ? 0o755 : overrides.kind === 'link' ? 0o777 : 0o644,
        uid: isAppFile ? 1000 : 0,
        gid: isAppFile ? 1000 : 0,
        modifiedMs: imageBuiltMs,
        content: Buffer.alloc(0),
        target: '',
        ...overrides,
      })
    }
    const folder = (path: string): void => add(path, { kind: 'folder' })
    const text = (path: string, content: string, overrides: Partial<DemoFile> = {}): void =>
      add(path, { content: Buffer.from(content), ...overrides })
    for (const path of [
      '/',
      '/app',
      '/app/dist',
      '/app/logs',
      '/app/public',
      '/dev',
      '/etc',
      '/home',
      '/proc',
    ])
      folder(path)
    for (const path of ['/run', '/tmp', '/usr', '/usr/bin', '/usr/lib', '/var', '/var/log']) folder(path)
    add('/bin', { kind: 'link', target: 'usr/bin' })
    add('/lib', { kind: 'link', target: 'usr/lib' })
    const short = name.split('_').at(-1) ?? name
    const id = (task.containerId ?? task.id).slice(0, 12)
    text('/app/config.yml', `service: ${name}\nlisten: 0.0.0.0:8080\nlog:\n  level: info\n  format: json\n`)
    text('/app/package.json', `{\n  "name": "${short}",\n  "private": true,\n  "main": "dist/server.js"\n}\n`)
    text('/app/dist/server.js', `import { serve } from './http.js'\n\nserve({ port: 8080 })\n`)
    text(
      '/app/dist/http.js',
      `export const serve = ({ port }) => {\n  console.log('listening on', port)\n}\n`,
    )
    text('/app/public/index.html', `<!doctype html>\n<h1>${name}</h1>\n`)
    text('/app/public/favicon.svg', '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 8 8"/>\n')
    text('/app/logs/access.log', accessLog(task.createdMs), { modifiedMs: task.createdMs + 60_000 })
    text('/etc/hostname', `${id}\n`, { modifiedMs: task.createdMs })
    text('/etc/hosts', `127.0.0.1\tlocalhost\n10.0.1.${task.addressTail}\t${id}\n`, {
      modifiedMs: task.createdMs,
    })
    text(
      '/etc/os-release',
      'NAME="Alpine Linux"\nID=alpine\nVERSION_ID=3.20.3\nPRETTY_NAME="Alpine Linux v3.20 (simulated)"\n',
    )
    text('/etc/passwd', 'root:x:0:0:root:/root:/bin/ash\nweb:x:1000:1000::/home/web:/bin/ash\n')
    text('/etc/resolv.conf', 'nameserver 127.0.0.11\noptions ndots:0\n', { modifiedMs: task.createdMs })
    for (const program of ['ash', 'cat', 'ls', 'node', 'ps'])
      text(`/usr/bin/${program}`, `\x7fELF\x02\x01\x01 simulated ${program}`, { mode: 0o755 })
    add('/usr/bin/sh', { kind: 'link', target: 'ash' })
    text('/usr/lib/libc.musl-x86_64.so.1', '\x7fELF\x02\x01\x01 simulated', { mode: 0o755 })
  }

  /** Does not follow symbolic links. */
  get(path: string): DemoFile | undefined {
    return this.#all.get(path)
  }

  put(path: string, file: DemoFile): void {
    this.#all.set(path, file)
    this.written.add(path)
  }

  /** Moves a file or a folder with its contents. Deletes it if `to` is null. */
  move(from: string, to: string | null): void {
    for (const path of [from, ...this.listRecursive(from)]) {
      const file = this.#all.get(path)
      this.#all.delete(path)
      if (file !== undefined && to !== null) this.#all.set(to + path.slice(from.length), file)
    }
  }

  /** Normalizes the path and follows symbolic links. */
  resolve(path: string, links = 0): string {
    let at = '/'
    for (const part of path.split('/')) {
      if (part === '' || part === '.') continue
      if (part === '..') {
        at = at.slice(0, at.lastIndexOf('/')) || '/'
        continue
      }
      const next = at === '/' ? `/${part}` : `${at}/${part}`
      const found = this.#all.get(next)
      if (found?.kind === 'link' && links < 20)
        at = this.resolve(found.target.startsWith('/') ? found.target : `${at}/${found.target}`, links + 1)
      else at = next
    }
    return at
  }

  /** The names in a folder, or null if the path is not a folder. */
  list(path: string): readonly string[] | null {
    if (this.#all.get(path)?.kind !== 'folder') return null
    return this.listRecursive(path)
      .map((each) => each.slice(path === '/' ? 1 : path.length + 1))
      .filter((name) => name !== '' && !name.includes('/'))
      .toSorted()
  }

  /** Lists all paths in a folder, recursively. */
  listRecursive(path: string): readonly string[] {
    const start = path === '/' ? '/' : `${path}/`
    return [...this.#all.keys()].filter((each) => each !== path && each.startsWith(start)).toSorted()
  }
}

function accessLog(fromMs: number): string {
  const paths = ['/', '/cart', '/healthz', '/api/orders', '/search?q=lamp']
  const lines = Array.from({ length: 1200 }, (_, at) => {
    const time = new Date(fromMs + at * 700).toISOString()
    return `${time} GET ${paths[at % paths.length] ?? '/'} 200 ${5 + ((at * 37) % 140)}ms`
  })
  return `${lines.join('\n')}\n`
}
