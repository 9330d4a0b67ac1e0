// Tests listing processes, transferring files and replacing a task on a real worker.
import { createHash, randomBytes } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Task } from '#shared/model/swarm/task.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'

const image = 'registry.lab:5000/web:1.0'
const service = 'files'
const talkerImage = 'registry.lab:5000/chatty:1.0'
/** A service whose image has programs but no `sh`. */
const bare = 'bare'
const bareImage = 'registry.lab:5000/bare:1.0'
const makeBareImage = `
cd $(mktemp -d) && mkdir bin www && cp /bin/busybox bin/httpd && cp /bin/busybox . && echo old >www/index.html && ln -s www web
tar -c . | docker import -c 'CMD ["/bin/httpd","-f","-p","80","-h","/www"]' - ${bareImage} && docker push -q ${bareImage}`

describe.skipIf(!hasLab)('a task on a worker', () => {
  let lab: LabApp
  let task: Task
  let node = 0

  beforeAll(async () => {
    lab = await labApp()
    const options = ['--quiet', '--detach', '--restart-delay', '1s', '--constraint', 'node.role==worker']
    const create = (name: string, ...args: string[]) =>
      dockerOn(1, 'service', 'create', ...options, '--name', name, ...args)
    create(
      service,
      '--mount',
      'type=tmpfs,destination=/memory',
      image,
      'sh',
      '-c',
      // Install the BusyBox applets, because the image has few programs.
      'busybox --install -s /bin; exec httpd -f -p 80 -h /www',
    )
    labScript('exec', 'node1', 'sh', '-c', makeBareImage)
    create(bare, bareImage)
    await eventually(async () => void (await Promise.all([runningTask(service), runningTask(bare)])))
    task = await runningTask(service)
    const { connectionId, context, app } = lab
    const nodes = await app.handlers.nodes.list({ connectionId }, context)
    node = Number(nodes.find(({ id }) => id === task.nodeId)?.hostname.slice(4))
  })
  afterAll(async () => {
    dockerOn(1, 'service', 'rm', service, bare)
    await lab.close()
  })

  async function runningTask(service: string): Promise<Task> {
    const { connectionId, context, app } = lab
    const tasks = await app.handlers.services.tasks({ connectionId, service }, context)
    const running = tasks.find(({ phase }) => phase === 'running')
    if (running === undefined) throw new Error('No task is running.')
    return running
  }
  const taskRef = () => ({ connectionId: lab.connectionId, task: task.id })
  const filesRef = () =>
    ({ connectionId: lab.connectionId, location: { kind: 'task', task: task.id } }) as const
  const inContainer = (...args: string[]): string => dockerOn(node, 'exec', task.containerId ?? '', ...args)
  const list = async (path: string) => {
    const { files } = await lab.app.handlers.files.list({ ...filesRef(), path }, lab.context)
    return files
  }

  async function put(folder: string, name: string, bytes: Buffer, replace = false): Promise<void> {
    const handlers = lab.app.handlers.files
    const files = [{ name, bytes: bytes.length }]
    const { id } = await handlers.upload({ ...filesRef(), folder, files, replace }, lab.context)
    if (id === null) throw new Error('The file already exists.')
    for (let at = 0; at < bytes.length; at += 768 * 1024) {
      const base64 = bytes.subarray(at, at + 768 * 1024).toString('base64')
      await handlers.uploadPiece({ id, base64 }, lab.context)
    }
    await handlers.uploadEnd({ id }, lab.context)
  }
  async function get(path: string): Promise<Buffer> {
    const chunks: Buffer[] = []
    for await (const item of lab.app.handlers.files.download({ ...filesRef(), path }, lab.context))
      if (item.kind === 'piece') chunks.push(Buffer.from(item.base64, 'base64'))
    return Buffer.concat(chunks)
  }

  it('uploads and downloads a file intact', async () => {
    const bytes = randomBytes(10_000_001)
    const sum = createHash('sha256').update(bytes).digest('hex')
    const name = `it's a "file" $(id).bin`
    await put('/tmp', name, bytes)
    expect(inContainer('sha256sum', `/tmp/${name}`)).toContain(sum)
    expect((await get(`/tmp/${name}`)).equals(bytes)).toBe(true)
    expect(await list('/tmp')).toMatchObject([{ name, kind: 'file', bytes: bytes.length }])
  })

  it('replaces a file atomically, keeping its owner and mode', async () => {
    inContainer('sh', '-c', 'echo before >/tmp/conf; chown 12:34 /tmp/conf; chmod 600 /tmp/conf')
    await expect(put('/tmp', 'conf', Buffer.from('x'))).rejects.toThrow('The file already exists.')
    await put('/tmp', 'conf', Buffer.from('after\n'), true)
    expect(inContainer('stat', '-c', '%u %g %a', '/tmp/conf')).toBe('12 34 600')
    const files = [{ name: 'conf', bytes: 2_000_000 }]
    const request = { ...filesRef(), folder: '/tmp', files, replace: true }
    const { id } = await lab.app.handlers.files.upload(request, lab.context)
    const base64 = randomBytes(500_000).toString('base64')
    await lab.app.handlers.files.uploadPiece({ id: id ?? '', base64 }, lab.context)
    await lab.app.handlers.files.uploadCancel({ id: id ?? '' }, lab.context)
    expect(inContainer('cat', '/tmp/conf')).toBe('after')
    expect(inContainer('ls', '-A', '/tmp')).not.toContain('swarmdeck')
  })

  it('merges an uploaded folder into an existing one', async () => {
    inContainer(
      'sh',
      '-c',
      'mkdir /srv /srv/site; echo kept >/srv/site/kept; echo old >/srv/site/conf; chmod 600 /srv/site/conf',
    )
    inContainer('chown', '12:34', '/srv')
    const files = ['site/conf', 'site/css/main.css', 'new/one'].map((name) => ({ name, bytes: 1 }))
    const request = { ...filesRef(), folder: '/srv', files }
    const { upload, uploadPiece, uploadEnd } = lab.app.handlers.files
    const first = await upload({ ...request, replace: false }, lab.context)
    expect(first).toEqual({ id: null, existing: ['site'] })
    const { id } = await upload({ ...request, replace: true }, lab.context)
    await uploadPiece({ id: id ?? '', base64: btoa('abc') }, lab.context)
    await uploadEnd({ id: id ?? '' }, lab.context)
    const output = inContainer(
      'sh',
      '-c',
      'cd /srv; cat site/kept site/conf site/css/main.css new/one; echo; stat -c "%a %u" site/conf site/css new',
    )
    expect(output.split(/\s+/)).toEqual(['kept', 'abc', '600', '0', '755', '12', '755', '12'])
    expect(inContainer('ls', '-A', '/srv').split(/\s+/)).toEqual(['new', 'site'])
  })

  it('lists 10,000 files quickly', async () => {
    inContainer('sh', '-c', 'mkdir /many; cd /many; i=0; while [ $i -lt 10000 ]; do : >f$i; i=$((i+1)); done')
    const startedAt = Date.now()
    expect(await list('/many')).toHaveLength(10_000)
    expect(Date.now() - startedAt).toBeLessThan(5_000)
  })

  it('downloads from a tmpfs, but refuses to upload to it', async () => {
    inContainer('sh', '-c', 'echo kept >/memory/note')
    expect((await get('/memory/note')).toString()).toBe('kept\n')
    await expect(put('/memory', 'x', Buffer.from('x'))).rejects.toMatchObject({ code: 'engine.invalid' })
    await expect(get('/memory/none')).rejects.toMatchObject({ code: 'engine.notFound' })
  })

  it('works without a shell', async () => {
    const { connectionId, context, app } = lab
    const bareTaskRef = {
      connectionId,
      location: { kind: 'task', task: (await runningTask(bare)).id },
    } as const
    const { files, missing } = await app.handlers.files.list({ ...bareTaskRef, path: '/' }, context)
    expect([files.map(({ name }) => name), missing]).toEqual([
      expect.arrayContaining(['bin', 'web', 'www']),
      null,
    ])
    const linked = await app.handlers.files.list({ ...bareTaskRef, path: '/web' }, context)
    expect(linked.files.map(({ name }) => name)).toEqual(['index.html'])
    const request = { ...bareTaskRef, folder: '/www', files: [{ name: 'index.html', bytes: 3 }] }
    expect(await app.handlers.files.upload({ ...request, replace: false }, context)).toEqual({
      id: null,
      existing: ['index.html'],
    })
    const { id } = await app.handlers.files.upload({ ...request, replace: true }, context)
    await app.handlers.files.uploadPiece(
      { id: id ?? '', base64: Buffer.from('new').toString('base64') },
      context,
    )
    await app.handlers.files.uploadEnd({ id: id ?? '' }, context)
    const now = await app.handlers.files.list({ ...bareTaskRef, path: '/www' }, context)
    expect(now.files).toMatchObject([{ name: 'index.html', bytes: 3, mode: 0o644 }])
  })

  it('lists its processes and replaces it', async () => {
    const processes = await lab.app.handlers.tasks.processes(taskRef(), lab.context)
    expect(processes).toContainEqual(
      expect.objectContaining({ user: 'root', command: expect.stringContaining('httpd') }),
    )
    const done = await lab.runToEnd({ kind: 'task.replace', service, task: task.id })
    expect(done.state).toBe('converged')
    const next = await runningTask(service)
    expect([next.id === task.id, next.slot]).toEqual([false, task.slot])
    // The previous task's container has exited but still exists, so its files can still be listed.
    expect(await list('/many')).toHaveLength(10_000)
    dockerOn(node, 'rm', task.containerId ?? '')
    await expect(list('/')).rejects.toMatchObject({ details: { containerGone: true } })
  })

  it('runs a program with arguments in a terminal if there is no shell, and kills it on close', async () => {
    const { connectionId, context, app } = lab
    const { terminals } = app.handlers
    const { id: taskId, nodeId, containerId } = await runningTask(bare)
    const nodes = await app.handlers.nodes.list({ connectionId }, context)
    const place = Number(nodes.find(({ id }) => id === nodeId)?.hostname.slice(4))
    const target = { kind: 'task', id: taskId } as const
    const size = { cols: 100, rows: 30 }
    const { id } = await terminals.open({ connectionId, target, shell: '', user: '', size }, context)
    const state = async () => {
      for await (const all of terminals.watch(undefined, context))
        return all.find((each) => each.id === id)?.state
      return undefined
    }
    await eventually(async () => expect(await state()).toMatchObject({ error: { code: 'terminal.noShell' } }))
    await terminals.restart({ id, shell: '/busybox sh' }, context)
    await eventually(async () => expect(await state()).toEqual({ state: 'running' }))
    await terminals.write({ id, text: 'echo answer-$((6*7))\r' }, context)
    let text = ''
    for await (const item of terminals.read({ id }, context)) {
      text += item.text
      if (text.includes('answer-42')) break
    }
    const processes = () => dockerOn(place, 'top', containerId ?? '', '-o', 'pid,args')
    expect(processes()).toContain('/busybox sh')
    await terminals.close({ id }, context)
    await eventually(() => expect(processes()).not.toContain('/busybox sh'))
  })

  it('appears in its node’s log, including lines written during a network outage', async () => {
    const { connectionId, context, app } = lab
    const name = `node${node}`
    const place = ['--constraint', `node.hostname==${name}`, '--env', 'RATE=5']
    dockerOn(1, 'service', 'create', '--quiet', '--detach', ...place, '--name', 'talker', talkerImage)
    try {
      await eventually(async () => void (await runningTask('talker')))
      const talker = await runningTask('talker')
      const nodeId = task.nodeId ?? ''
      const lines = async (follow: boolean, maxLines: number): Promise<string[]> => {
        const found: string[] = []
        const stop = new AbortController()
        const query = {
          connectionId,
          target: { kind: 'node', id: nodeId },
          tail: 'all',
          since: '15m',
        } as const
        const readContext = { ...context, signal: stop.signal }
        for await (const item of app.handlers.logs.read({ ...query, follow }, readContext)) {
          expect(item.kind === 'note' ? item.text : '').toBe('')
          // Keep only the original task's lines. After a long outage, Swarm starts replacement tasks, which
          // also write logs.
          if (item.kind === 'lines')
            for (const { text, taskId } of item.lines)
              if (taskId === talker.id) found.push(/^line \d+/.exec(text)?.[0] ?? text)
          if (found.length >= maxLines) stop.abort()
        }
        return found
      }
      const expectedLines = (count: number) =>
        Array.from({ length: count }, (_, index) => `line ${index + 1}`)
      const followed = lines(true, 50)
      labScript('cut', name)
      await new Promise((resolve) => setTimeout(resolve, 12_000))
      labScript('heal', name)
      const read = await lines(false, Infinity)
      expect(read.length).toBeGreaterThan(50)
      expect(read).toEqual(expectedLines(read.length))
      expect((await followed).slice(0, 50)).toEqual(expectedLines(50))
    } finally {
      dockerOn(1, 'service', 'rm', 'talker')
    }
  })
})
