// The guards of `swarmdeck run` on a real swarm.
import { Writable } from 'node:stream'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp } from '#testing/appFixture.ts'
import { labInputFor } from '#testing/lab/labMachines.ts'
import { createProjectFolder, labTerminal, type Files } from '#testing/stacks/projectFolder.ts'

const BASE = 'registry.lab:5000/web:1.0'
const WEB = `image: ${BASE}, restart: always, stop_grace_period: 1s`
const WAIT = { timeout: 30_000, interval: 300 }
const on = (node: string, more = '') =>
  `deploy: { placement: { constraints: [node.hostname==${node}] }, ${more} }`

describe.skipIf(!canStartLab)('run', { timeout: 400_000 }, () => {
  let lab: FreshLab
  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1 })
  }, 300_000)
  afterAll(() => lab.down(), 120_000)

  const sh = async (script: string, node = 'node1') => (await lab.exec(node, 'sh', '-c', script)).trim()
  const listOneOffs = (stack: string) =>
    sh(`docker service ls --format '{{.Name}}' -f label=swarmdeck.one-off=${stack}`)
  const buildImage = (name: string, lines: string) =>
    sh(
      `printf '%s\\n' 'FROM ${BASE}' ${lines} | docker build -q -t registry.lab:5000/${name} - && docker push -q registry.lab:5000/${name}`,
    )

  async function deploy(name: string, files: Files, code = 0) {
    const project = createProjectFolder(name, files, labTerminal(lab, [1, 2]))
    async function run(expected: number, ...args: Parameters<typeof project.run>) {
      const { out, err, ...result } = await project.run(...args)
      expect(result.code, out + err).toBe(expected)
      return out + err
    }
    /** Resolves once the command runs. */
    async function hold(service: string) {
      const [interrupt, started] = [new AbortController(), Promise.withResolvers<void>()]
      const result = project.run(['run', '--entrypoint=', service, 'sh', '-c', 'echo held; sleep 300'], {
        interrupt: interrupt.signal,
        onOutput: (text) => text.includes('held') && started.resolve(),
      })
      const stop = () => {
        interrupt.abort()
        return result
      }
      onTestFinished(async () => void (await stop()))
      expect(await Promise.race([started.promise, result])).toBeUndefined()
      return { result, stop }
    }
    await run(code, 'up')
    return { run, hold, write: project.write }
  }

  test('passes the arguments as Compose does', async () => {
    await buildImage('script', `'ENTRYPOINT ["echo", "entry"]' 'CMD ["default"]'`)
    await buildImage('shellform', `'ENTRYPOINT echo shell form'`)
    const stopped = 'deploy: { replicas: 0 }'
    const compose = `services:
  script: { image: registry.lab:5000/script, ${stopped} }
  command: { image: registry.lab:5000/script, command: [own], ${stopped} }
  entry: { image: registry.lab:5000/script, entrypoint: [echo, other], ${stopped} }
  none: { image: registry.lab:5000/script, entrypoint: [], command: [echo, bare], ${stopped} }
  shell: { image: registry.lab:5000/shellform, ${stopped} }
  env: { ${WEB}, user: "7", working_dir: /www, environment: [A=1, B=2], ${stopped} }`
    const { run } = await deploy('args', { 'compose.yaml': compose })
    await sh(`mkdir /opt/peer; cat >/opt/peer/compose.yaml <<'END'\n${compose}\nEND`)
    const show = ['env', 'sh', '-c', 'echo $(id -u) $PWD $A $B']
    for (const args of [
      ['script'],
      ['script', 'a b', '-c'],
      ['command'],
      ['entry'],
      ['none'],
      ['shell', 'ignored'],
      ['--entrypoint', 'echo "x  y"', 'command'],
      ['--entrypoint', '', 'script', 'echo', 'plain'],
      show,
      ['-u', '8', '-w', '/tmp', '-e', 'B=3', ...show],
    ]) {
      const peer = await lab.exec(
        'node1',
        'docker',
        'compose',
        '-f',
        '/opt/peer/compose.yaml',
        'run',
        '--rm',
        '-T',
        ...args,
      )
      expect.soft(await run(0, ['run', ...args]), args.join(' ')).toBe(peer)
    }
    await run(7, ['run', 'env', 'sh', '-c', 'exit 7'])
    expect(await listOneOffs('args')).toBe('')
  })

  test('gets no traffic, and deploys and down work meanwhile', async () => {
    const { run, hold, write } = await deploy('shop', {
      'compose.yaml': `services:
  web:
    build: .
    restart: always
    stop_grace_period: 1s
    hostname: front
    environment: [VIRTUAL_HOST=shop.test]
    labels: { caddy: shop.test }
    healthcheck: { test: [CMD, echo], interval: 1s }
    ports: [{ target: 80, published: 8080, mode: host }]
    secrets: [token]
    deploy: { endpoint_mode: dnsrr, labels: { swarm.cronjob.skip-running: "true" } }
secrets: { token: { file: token.txt } }`,
      'token.txt': 'hush',
      Dockerfile: `FROM ${BASE}`,
    })
    expect(
      await run(0, [
        'run',
        'web',
        'sh',
        '-c',
        'cat /run/secrets/token; echo " $VIRTUAL_HOST"; wget -qO- web',
      ]),
    ).toBe('hush shop.test\nweb 1.0\n')
    const { result } = await hold('web')
    const name = await listOneOffs('shop')
    const spec = await sh(`docker service inspect ${name}`)
    expect(spec).not.toMatch(/shop\.test|cronjob|8080|Aliases|front|stack\.namespace|echo held/)
    expect(spec).toMatch(/"traefik.enable": "false"[^]*"NONE"/)
    expect(await run(0, 'ps --services')).toBe('web\n')
    expect(await run(0, 'up --prune')).toContain('No changes')
    for (const version of [1, 2]) {
      write({ Dockerfile: `FROM ${BASE}\nENV VERSION=${version}`, 'token.txt': `hush${version}` })
      expect(await run(0, 'up --prune')).not.toMatch(/-run-|Warning/)
    }
    // Another run leaves this one alone.
    expect(await run(0, 'run web cat /run/secrets/token')).toBe('hush2')
    expect(await listOneOffs('shop')).toBe(name)
    expect(await run(0, 'down -y')).toContain(name)
    expect(await result).toMatchObject({ code: 1, err: expect.stringContaining('swarmdeck down') })
    expect(await sh('docker network ls -q -f name=shop_; docker secret ls -q')).toBe('')
  })

  test('runs on the node that has the service’s data', async () => {
    const { run } = await deploy('data', { 'compose.yaml': `services: { free: { ${WEB}, ${on('node2')} } }` })
    const create = (name: string, options: string) =>
      sh(
        `docker service create -d --name data_${name} -l com.docker.stack.namespace=data --stop-grace-period 1s ${options}`,
      )
    await sh(`docker run --rm -v files:/data ${BASE} sh -c 'echo kept >/data/file'`, 'node2')
    await create('never', `--replicas 0 --mount src=files,dst=/data,readonly ${BASE}`)
    await create('slots', `--replicas 0 --mount 'src=slot{{.Task.Slot}},dst=/data' ${BASE}`)
    await create(
      'job',
      `--mode replicated-job --constraint node.labels.any==1 --mount src=files,dst=/data ${BASE} echo`,
    )
    await sh('docker node update --label-add any=1 node2')
    await vi.waitFor(
      async () => expect(await sh('docker service ps data_job')).toMatch(/Complete \d|Complete less/),
      WAIT,
    )
    await sh(
      'docker node update --label-add any=1 node1; docker service update -d --constraint-rm node.hostname==node2 data_free',
    )
    for (const service of ['never', 'job'])
      expect(await run(0, `run ${service} cat /data/file`)).toBe('kept\n')
    expect(await run(0, 'run slots echo')).toContain('not mounted at /data, because each task has its own')

    const stranger = labTerminal(lab, [1])
    expect(await run(1, 'run job echo', stranger)).toMatch(
      /data of data_job is on node2.*cannot be reached[^]*known_hosts/,
    )
    expect(await run(1, 'run never echo', stranger)).toContain('unknown which node has the data')
    await run(0, 'run free echo', stranger)
    await sh('docker node update --availability pause node2')
    const paused = await run(1, 'run job echo')
    await sh('docker node update --availability active node2')
    expect(paused).toMatch(/is on node2.*paused/)
    expect(await sh('docker volume ls -q')).not.toMatch(/files|slot/)
    await sh('docker volume create files')
    await create('writer', `--replicas 0 --mount src=files,dst=/data ${BASE}`)
    expect(await run(1, 'run writer echo')).toContain('Several nodes have a copy')
    await run(0, 'run never echo')
  })

  test('never opens the files of a database that may run', async () => {
    await lab.lab('databases')
    const postgres = 'image: registry.lab:5000/postgres:15, environment: [POSTGRES_PASSWORD=secret]'
    const volume = 'volumes: [data:/var/lib/postgresql/data]'
    const compose = (replicas: number) => ({
      'compose.yaml': `services:
  db: { ${postgres}, restart: always, ${volume}, ${on('node1', `replicas: ${replicas}, restart_policy: { delay: 1h }`)} }
  tools: { ${postgres}, command: [psql], ${volume}, ${on('node1', 'replicas: 0')} }
  copy: { ${WEB}, ${volume}, ${on('node1', 'replicas: 0')} }
volumes: { data: {} }`,
    })
    const { run, hold, write } = await deploy('pg', compose(1))
    const probe = (service: string) =>
      run(0, [
        'run',
        service,
        'sh',
        '-c',
        'cd /var/lib/postgresql/data; cat PG_VERSION 2>/dev/null; touch x 2>/dev/null && echo writable; true',
      ])
    const omitted = (user: string) =>
      new RegExp(`^writable\npg_data is not mounted at \\S+, because ${user}\\S* uses`)
    await vi.waitFor(() => sh('docker exec $(docker ps -qf name=pg_db) pg_isready -h 127.0.0.1'), WAIT)
    const volumes = await sh('docker volume ls -q')
    expect(await probe('db')).toMatch(omitted('pg_db'))
    expect(await probe('tools')).toMatch(omitted('pg_db'))
    expect(await probe('copy')).toMatch(/^15\npg_data is read-only/)
    await vi.waitFor(async () => expect(await sh('docker volume ls -q')).toBe(volumes), WAIT)
    await sh('docker stop $(docker ps -qf name=pg_db.1)')
    expect(await probe('db')).toMatch(omitted('pg_db'))

    await sh('docker service scale -d pg_db=0')
    await sh('docker run -d --name stray -v pg_data:/var/lib/postgresql/data registry.lab:5000/postgres:15')
    expect(await probe('db')).toMatch(omitted('stray'))
    await sh('docker stop stray; docker rm stray')
    expect(await probe('db')).toBe('15\nwritable\n')

    const { stop } = await hold('db')
    expect(await probe('tools')).toMatch(omitted('pg_db-run-'))
    expect(await run(1, 'up')).toMatch(
      /a command of “swarmdeck run” is using[^]*docker service rm pg_db-run-/,
    )
    await stop()

    // The database starts after the first check. The status is shown while the task starts.
    let scaled = ''
    const showStatus = () =>
      void (scaled ||= labInputFor(lab.folder)(
        '',
        'exec',
        'node1',
        'docker',
        'service',
        'scale',
        '-d',
        'pg_db=1',
      ))
    expect(await run(1, 'run tools echo', { showStatus })).toContain('pg_db has started to use the database')
    write(compose(1))
    const harmless = await hold('db')
    await sh('docker service scale -d pg_db=0')
    await vi.waitFor(async () => expect(await sh('docker ps -qf name=pg_db\\\\.1')).toBe(''), WAIT)
    await run(0, 'up')
    await harmless.stop()
  })

  test('reports why the command ended, and removes its temporary service', async () => {
    await buildImage('noshell', `'RUN busybox rm /bin/sh'`)
    await buildImage(
      'hour',
      `'RUN busybox rm /bin/sh; (echo "#!/bin/busybox sh"; echo sleep 6) >/bin/sh; busybox chmod +x /bin/sh'`,
    )
    const stopped = 'deploy: { replicas: 0 }'
    const { run, hold } = await deploy('end', {
      'compose.yaml': `services:
  web: { ${WEB}, ${stopped} }
  noshell: { image: registry.lab:5000/noshell, ${stopped} }
  init: { image: registry.lab:5000/noshell, init: true, ${stopped} }
  hour: { image: registry.lab:5000/hour, ${stopped} }
  big: { ${WEB}, deploy: { replicas: 0, resources: { reservations: { memory: 900G } } } }`,
    })
    for (const service of ['noshell', 'init'])
      expect(await run(1, `run ${service} echo`)).toContain('lacks /bin/sh')
    expect(await run(1, 'run hour busybox sleep 60')).toContain('at most one hour')
    await run(137, ['run', 'web', 'sh', '-c', 'kill -9 $$'])
    await run(0, 'run big echo')
    expect(await run(1, 'run new echo')).toContain('needs swarmdeck up first')
    await sh('docker service update -d --no-resolve-image --image registry.lab:5000/missing end_noshell')
    expect(await run(1, 'run noshell echo')).toContain('cannot be pulled')
    await sh('docker service update -d --constraint-add node.labels.gpu==yes end_big')
    expect(await run(1, 'run big echo')).toContain('No node can run end_big')

    const interrupt = new AbortController()
    await run(130, 'run web echo', { interrupt: interrupt.signal, showStatus: () => interrupt.abort() })
    expect(await (await hold('web')).stop()).toMatchObject({ code: 130 })
    const stdout = new Writable({ write: (_, __, done) => done(new Error('EPIPE')) }).on('error', () => {})
    await run(141, 'run web busybox yes', { stdout })
    expect(await listOneOffs('end')).toBe('')
    await vi.waitFor(async () => expect(await sh('docker ps -aqf name=end_')).toBe(''), WAIT)

    await sh(
      `docker service create -q --name left -l swarmdeck.one-off=end --mode replicated-job ${BASE} echo`,
    )
    await run(0, 'run web echo')
    expect(await listOneOffs('end')).toBe('')
  })

  test('is audited without secrets, hidden from the app, and refused if read-only', async () => {
    const { run, hold } = await deploy('audit', {
      'compose.yaml': `services: { web: { ${WEB}, ${on('node1')} } }`,
    })
    const app = await testApp()
    onTestFinished(async () => void (await app.close()))
    const client = localClient(contract, app.handlers, app.context.caller)
    const { id: connectionId } = await client.connections.add({ name: 'prod', endpoint: lab.ssh('node1') })
    await client.connections.add({ name: 'view', readOnly: true, endpoint: lab.ssh('node1') })
    const data = `--data ${app.home}/data`
    const showStatus = vi.fn<(text: string) => void>()
    expect(await run(1, `run --cluster view ${data} web echo`, { showStatus })).toContain('read-only')
    expect(showStatus).not.toHaveBeenCalledWith(expect.stringContaining('node1'))
    await run(0, `run --cluster prod ${data} -e KEY=hunter1 web echo hunter2`)
    const audit = JSON.stringify(await client.actions.audit({}))
    expect(audit).toContain('audit_web-run-')
    expect(audit).not.toContain('hunter')
    await hold('web')
    const names = (await client.services.list({ connectionId })).map(({ name }) => name)
    expect(names.filter((name) => name.startsWith('audit'))).toEqual(['audit_web'])
  })
})
