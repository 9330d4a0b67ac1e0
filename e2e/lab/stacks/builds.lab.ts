// Builds a project's images on a real swarm without a registry, and requests its page from outside.
import { readdirSync, readFileSync, rmSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'

/** The lab's kernel may lack IPVS, so the page is published in host mode. */
const compose = (deploy = '') => `services:
  web:
    build: { context: ./web, args: [GREETING] }
    stop_grace_period: 0s
    ports: [{ target: 80, published: 8080, mode: host }]
    deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s }${deploy} }
`
const DOCKERFILE = `FROM registry.lab:5000/base:1
ARG GREETING=
COPY page.txt /www/page.txt
RUN echo "$GREETING" >/www/greeting.txt
`
const files = { 'compose.yaml': compose(), 'web/Dockerfile': DOCKERFILE, 'web/page.txt': 'one' }

describe.skipIf(!canStartLab)('a project with a built image', () => {
  let lab: FreshLab
  let app: LabApp
  const docker = async (node: number, line: string) =>
    (await lab.exec(`node${node}`, 'sh', '-ec', `docker ${line}`)).trim()
  const pushBase = (version: string) =>
    docker(
      2,
      `pull -q registry.lab:5000/web:${version} && docker tag registry.lab:5000/web:${version} registry.lab:5000/base:1 && docker push -q registry.lab:5000/base:1`,
    )
  const create = (name: string, nodes?: number[]) => createProjectFolder(name, files, labTerminal(lab, nodes))
  const tasks = (stack: string) => docker(1, `service ps -q --no-trunc ${stack}_web`)
  const swarmState = async (stack: string) => [
    await tasks(stack),
    await docker(1, "node inspect --format '{{.Spec.Labels}}' $(docker node ls -q)"),
  ]
  const countImages = async (node: number, stack: string) =>
    Number(await docker(node, `images -q '127.0.0.1:47271/${stack}_build' | sort -u | wc -l`))
  const editKeys = (script: string) => lab.exec('node2', 'sed', '-i', script, '/root/.ssh/authorized_keys')
  /** Returns the nodes' numbers and pages. */
  async function visit(path = 'page.txt'): Promise<Record<string, string>> {
    const pages = await Promise.all(
      [1, 2, 3, 4].map((node) =>
        fetch(`http://${lab.address(`node${node}`)}:8080/${path}`, {
          signal: AbortSignal.timeout(2000),
        }).then(
          async (response) => [[node, (await response.text()).trim()] as const],
          () => [],
        ),
      ),
    )
    return Object.fromEntries(pages.flat())
  }
  const page = async (path?: string) => Object.values(await visit(path)).join()
  async function readTime(path: string): Promise<number> {
    const [node] = Object.keys(await visit())
    const seconds = await docker(
      Number(node),
      `cp -q $(docker ps -qf name=_web):/www/${path} /tmp/copy && stat -c %Y /tmp/copy`,
    )
    return Number(seconds) * 1000
  }
  async function succeed(running: Promise<{ code: number; out: string; err: string }>) {
    const { code, out, err } = await running
    expect(code, out + err).toBe(0)
    return out + err
  }
  const connect = (worksInBackground = false) =>
    connectTestApp(
      () => lab.ssh('node1'),
      () =>
        [2, 3, 4].map((node) => ({
          host: lab.address(`node${node}`),
          port: 22,
          key: readFileSync(join(lab.folder, `node${node}/host_key.pub`), 'utf8')
            .split(' ', 2)
            .join(' '),
        })),
      worksInBackground,
    )

  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, more: { node3: 'sid-overlay2' }, managers: 1 })
    await lab.lab('add', 'node4')
    await pushBase('1.0')
    app = await connect()
  }, 600_000)
  afterEach(async () => {
    await docker(1, 'service ls -q | xargs -r docker service rm')
    await docker(1, 'node ls -q | xargs -n1 docker node update --availability active')
    await expect.poll(() => page()).toBe('')
  })
  afterAll(async () => {
    await app?.close()
    await lab?.down()
  })

  test('builds only what changed, and changes nothing if a build fails or is canceled', async () => {
    const project = create('notes')
    expect(await succeed(project.run('up --dry-run'))).toContain('+ image for web  # Will be built on node2')
    expect(await countImages(1, 'notes')).toBe(0)

    const first = await succeed(project.run('up'))
    expect(first).toMatch(/✔ Built web on node\d, sent 3 B .*\n✔ Copied to \d nodes .*\n✔ web created/)
    expect(first).not.toMatch(/Warning|Plan again/)
    expect(await page()).toBe('one')
    expect(readdirSync(project.folder, { recursive: true, encoding: 'utf8' }).toSorted()).toEqual([
      'compose.yaml',
      'web',
      'web/Dockerfile',
      'web/page.txt',
    ])

    const before = await swarmState('notes')
    const again = await succeed(project.run('up'))
    expect(again).toContain('No changes')
    expect(again).not.toMatch(/Built|Copied/)

    project.write({ 'web/Dockerfile': `${DOCKERFILE}RUN echo no compiler; exit 7\n` })
    const failed = await project.run('up')
    expect(failed.code).toBe(1)
    expect(failed.err).toMatch(
      /Error: The build of web failed\. Step 4\/4 \(RUN echo no compiler; exit 7\) failed/,
    )

    expect(failed.err).toMatch(/\| #\d+ no compiler\n/)
    expect(failed.err).not.toContain('Last output')

    project.write({
      'web/Dockerfile': `${DOCKERFILE}COPY videos /videos\nRUN sleep 600\n`,
      'web/videos/intro': 'x'.repeat(60e6),
    })
    const interrupt = new AbortController()
    const onOutput = (text: string) => void (text.includes('RUN sleep') && interrupt.abort())
    const canceled = await project.run('up --progress plain', { interrupt: interrupt.signal, onOutput })
    expect(canceled.err.match(/^Note: videos adds/gm)).toHaveLength(1)
    rmSync(join(project.folder, 'web/videos'), { recursive: true })
    expect(canceled).toMatchObject({
      code: 1,
      err: expect.stringContaining('Interrupted. Nothing was changed.'),
    })

    // The image would get the name of files that it does not contain.
    project.write({ 'web/Dockerfile': `${DOCKERFILE}RUN sleep 2\n` })
    const edit = (text: string) =>
      void (text.includes('RUN sleep') && project.write({ 'web/page.txt': 'edited' }))
    expect((await project.run('up --progress plain', { onOutput: edit })).err).toContain(
      'Its files changed after the plan was made',
    )
    project.write({ 'web/page.txt': 'one' })
    expect(await succeed(project.run('up --dry-run'))).toContain('Will be built')
    expect(await swarmState('notes')).toEqual(before)

    project.write(files)
    // Each command starts with an empty cache, so it must ask the nodes which layers they have.
    expect(await succeed(project.run('up --progress plain', { env: { GREETING: 'hello' } }))).toContain(
      'Sent a small change to node1',
    )
    expect(await page('greeting.txt')).toBe('hello')

    await pushBase('2.0')
    await succeed(project.run('up --rebuild', { env: { GREETING: 'hello' } }))
    expect(await page('index.html')).toBe('web 2.0')
    expect(await succeed(project.run('up', { env: { GREETING: 'hello' } }))).toContain('No changes')
    await succeed(project.run('rollback notes'))
    expect(await page('index.html')).toBe('web 1.0')
  })

  test('builds on a reachable worker, or on the chosen node even if it is drained', async () => {
    const project = create('chosen')
    const findBuilder = async (nodes?: number[]) =>
      /Will be built on (\w+)/.exec(await succeed(project.run('up --dry-run', labTerminal(lab, nodes))))?.[1]
    expect([await findBuilder([1]), await findBuilder([1, 3])]).toEqual(['node1', 'node3'])

    await docker(1, 'node update --availability drain node3')
    await succeed(project.run('up --build-on node3'))
    expect(Object.keys(await visit())).toEqual([expect.stringMatching(/1|2/)])
    project.write({ 'web/Dockerfile': `${DOCKERFILE}RUN sh -c 'kill -9 $$' || exit\n` })
    expect((await project.run('up')).err).toMatch(/killed on node3, probably because memory[^]*--build-on/)
    expect((await project.run('up', labTerminal(lab, [1, 2]))).err).toContain(
      'The build node node3 cannot be used (its host key is not trusted yet)',
    )
    expect(await succeed(project.run('up --dry-run --build-on auto'))).toContain('Will be built on node2')
  })

  test('runs after a drain and on a new node, and names a node that it cannot reach', async () => {
    const project = create('moved', [1, 2])
    expect(await succeed(project.run('up'))).toContain(
      'moved_web will not run on node3 (its host key is not trusted yet)',
    )
    await docker(1, 'node update --availability drain node1')
    await expect.poll(() => visit()).toEqual({ 2: 'one' })

    const before = await tasks('moved')
    expect(await succeed(project.run('up', labTerminal(lab)))).not.toMatch(/Built web|will not run/)
    expect(await tasks('moved')).toBe(before)
    await docker(1, 'node update --availability drain node2')
    await expect.poll(() => visit()).toEqual({ 3: 'one' })

    await docker(
      4,
      `swarm join --token ${await docker(1, 'swarm join-token -q worker')} ${lab.address('node1')}:2377`,
    )
    onTestFinished(async () => void (await docker(4, 'swarm leave'), await docker(1, 'node rm -f node4')))
    await docker(1, 'node update --availability drain node3')
    const watching = await connect(true)
    onTestFinished(async () => void (await watching.close()))
    await expect.poll(() => visit(), { timeout: 240_000, interval: 1000 }).toEqual({ 4: 'one' })
  }, 400_000)

  test('keeps the images of five revisions, and refuses a rollback to one that is gone', async () => {
    const project = create('kept')
    for (const version of [1, 2, 3, 4, 5, 6]) {
      project.write({ 'web/page.txt': `version ${version}` })
      await succeed(project.run('up'))
      // A copy of the service whose image was replaced still has the constraint of version 1.
      if (version === 1)
        await docker(
          1,
          `service create -d --name copy --constraint "$(docker service inspect kept_web --format '{{index .Spec.TaskTemplate.Placement.Constraints 0}}')" registry.lab:5000/web:1.0`,
        )
    }
    expect(await docker(1, 'service ps copy --format {{.DesiredState}}')).toBe('Running')
    expect(await Promise.all([1, 2, 3].map((node) => countImages(node, 'kept')))).toEqual([5, 5, 5])

    // Only node1 still has the earlier images, and it cannot run the service.
    const pruneImages = (node: number) =>
      docker(
        node,
        "container prune -f && docker images -q '127.0.0.1:47271/kept_build' | sort -u | xargs docker rmi -f || true",
      )
    await docker(1, 'node update --availability drain node1')
    await expect.poll(async () => Object.keys(await visit())).toEqual([expect.stringMatching(/2|3/)])
    for (const node of [2, 3]) await pruneImages(node)
    expect(await succeed(project.run('rollback kept 3'))).not.toContain('Build')
    expect(await page()).toBe('version 3')

    await pruneImages(1)
    const refused = await project.run('rollback kept 4')
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('has this build of kept_web') })
    expect(await page()).toBe('version 3')
    project.write({ 'web/page.txt': 'version 4' })
    await succeed(project.run('up'))
    expect(await page()).toBe('version 4')
  })

  test('changes nothing if the only node that can run the service does not get the image', async () => {
    const project = create('stranded')
    project.write({ 'compose.yaml': compose(', placement: { constraints: [node.hostname == node1] }') })
    await succeed(project.run('up'))
    project.write({ 'compose.yaml': compose(', placement: { constraints: [node.hostname == node2] }') })
    await editKeys('s/^/permitlisten="1" /')
    onTestFinished(async () => void (await editKeys('s/^permitlisten="1" //')))
    const { code, err } = await project.run('up')
    expect(code).toBe(1)
    expect(err).toContain('The image of stranded_web could not be copied to node2')
    expect(await visit()).toEqual({ 1: 'one' })
  })

  test('changes nothing if a node with a task does not get the image, until it is drained', async () => {
    const project = create('partial')
    project.write({ 'compose.yaml': compose(', mode: global') })
    await succeed(project.run('up --build-on node1'))
    await editKeys('s/^/permitlisten="1" /')
    onTestFinished(async () => void (await editKeys('s/^permitlisten="1" //')))
    project.write({ 'web/page.txt': 'two' })
    const refuse = async (nodes?: number[]) => {
      const { code, out, err } = await project.run('up', labTerminal(lab, nodes))
      expect(code, out + err).toBe(1)
      expect(out + err).toContain('partial_web has a task on node2')
      expect(await visit()).toEqual({ 1: 'one', 2: 'one', 3: 'one' })
    }
    await refuse()
    // The image is built by now, and no copy is even attempted without node2's host key.
    await refuse([1, 3])
    await docker(1, 'node update --availability drain node2')
    await succeed(project.run('up'))
    await expect.poll(() => visit()).toEqual({ 1: 'two', 3: 'two' })
  })

  test('repairs a service that was deployed with the tag of its build', async () => {
    const project = create('tagged')
    await succeed(project.run('up'))
    const inspect = (format: string) => docker(1, `service inspect tagged_web --format '${format}'`)
    const tag = await inspect('{{index .Spec.Labels "com.docker.stack.image"}}')
    const constraint = await inspect('{{index .Spec.TaskTemplate.Placement.Constraints 0}}')
    const unmet = `node.labels.swarmdeck.app.tagged_build.${tag.slice(-12)}==1`
    for (const flags of ['', `--constraint-add ${unmet}`]) {
      await docker(
        1,
        `service update -d --no-resolve-image --image ${tag} --constraint-rm ${constraint} ${flags} tagged_web`,
      )
      await expect.poll(() => page(), { timeout: 60_000 }).toBe(flags === '' ? 'one' : '')
      await expect.poll(() => docker(1, 'service ps tagged_web --format {{.Image}} | head -1')).toBe(tag)
      await succeed(project.run('up --yes'))
      expect(await page()).toBe('one')
    }
  })

  test('keeps the times of files, and changes no service for the same image', async () => {
    const project = create('same')
    project.write({
      'web/Dockerfile': `${DOCKERFILE}COPY other.txt /www/\n`,
      'web/other.txt': 'same',
      'compose.yaml': `${compose()}    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate: { build: { context: ./web, args: [GREETING] }, entrypoint: [sh, -c, "exit 0"], healthcheck: { disable: true }, deploy: { endpoint_mode: dnsrr } }
`,
    })
    const time = new Date('2024-05-06T07:08:09Z')
    utimesSync(join(project.folder, 'web/other.txt'), time, time)
    await succeed(project.run('up'))
    expect(await readTime('other.txt')).toBe(Number(time))
    project.write({ 'web/page.txt': 'two' })
    await succeed(project.run('up'))

    const versions = () => docker(1, 'service inspect --format {{.Version.Index}} same_web same_migrate')
    const before = await versions()
    project.write({ 'web/unused.txt': '', 'web/page.txt': 'two', 'web/other.txt': 'same' })
    expect(await succeed(project.run('up'))).toMatch(/Revision \d+ is live[^]*✔ Built/)
    // The other nodes know the new name too.
    expect(await succeed(project.run('up', labTerminal(lab, [1, 2])))).not.toMatch(/Built|Copied/)
    expect(await versions()).toBe(before)
    const target = { connectionId: app.connectionId, stack: 'same' }
    expect((await app.app.handlers.stacks.drift(target, app.context)).services).toEqual([])
    const tags = (node: number) =>
      docker(node, "images 127.0.0.1:47271/same_build --format {{.Tag}} | grep -v '[-<]' | sort")
    expect(await tags(3)).toBe(await tags(1))

    await succeed(project.run('rollback same'))
    expect(await page()).toBe('one')
  })

  test('passes secrets to a build, and shows neither them nor a secret argument', async () => {
    const project = create('private')
    const mounts = '--mount=type=secret,id=file,required --mount=type=secret,id=variable,required'
    const dockerfile = `${DOCKERFILE}ARG NPM_TOKEN\nRUN ${mounts} echo $NPM_TOKEN $(cat /run/secrets/*) | tee /www/seen.txt`
    project.write({
      'compose.yaml': `${compose().replace('[GREETING]', '[NPM_TOKEN], secrets: [file, variable]')}secrets: { file: { file: token.txt }, variable: { environment: NPM } }`,
      'web/Dockerfile': dockerfile,
      'token.txt': 'hush-file',
    })
    const env = { NPM: 'hush-variable', NPM_TOKEN: 'hush-argument' }
    const output = await succeed(project.run('up --progress plain', { env }))
    expect(await page('seen.txt')).toBe('hush-argument hush-filehush-variable')
    project.write({ 'web/Dockerfile': `${dockerfile}; false\n` })
    const { err } = await project.run('up', { env })
    expect(err).toContain('failed with exit code 1: •••••• ••••••••••••')
    expect(output + err).not.toContain('hush')
    expect(await docker(1, 'secret ls --format {{.Name}}')).not.toContain('private_')

    const { stacks } = app.app.handlers
    const target = { connectionId: app.connectionId, stack: 'private' }
    const read = await stacks.readFolder({ path: project.folder }, app.context)
    const { source } = await stacks.adapt({ ...target, source: { ...read, env }, choices: {} }, app.context)
    const plan = await stacks.plan({ ...target, source, prune: false, resolveImage: 'always' }, app.context)
    const failed = await app.runToEnd({ kind: 'stack.deploy', stack: 'private', plan: plan.id })
    expect(JSON.stringify(failed)).toContain('••••••')
    expect(JSON.stringify([plan, failed])).not.toContain('hush')
    expect(app.hasRecorded('hush'), 'the log, the audit log and the alerts').toBe(false)
  })

  test('warns if a volume hides changed files of a build', async () => {
    const project = create('hidden')
    project.write({
      'compose.yaml': `${compose()}    volumes: [assets:/www/assets]\nvolumes: { assets: {} }\n`,
      'web/Dockerfile': `${DOCKERFILE}COPY assets /www/assets\n`,
      'web/assets/a.css': 'old',
    })
    const warning = 'The volume hidden_assets keeps its old files'
    expect(await succeed(project.run('up'))).not.toContain(warning)
    project.write({ 'web/page.txt': 'two' })
    expect(await succeed(project.run('up'))).not.toContain(warning)
    project.write({ 'web/assets/a.css': 'new' })
    expect(await succeed(project.run('up --dry-run'))).toContain(warning)
    expect(await succeed(project.run('up'))).toContain(warning)
    expect(await page('assets/a.css')).toBe('old')
    expect(await succeed(project.run('up'))).not.toContain(warning)
  })

  test('pushes to a registry only if one is chosen', async () => {
    const project = create('pushed', [1])
    project.write({ 'web/unused.txt': '' })
    await docker(1, 'node update --availability drain node1')
    expect(await succeed(project.run('up --registry registry.lab:5000'))).not.toContain('Warning')
    expect(await page()).toBe('one')
    expect(await succeed(project.run('up'))).toContain('No changes')
    const before = await tasks('pushed')
    project.write({ 'web/unused.txt': 'changed' })
    expect(await succeed(project.run('up'))).toMatch(/Revision \d+ is live[^]*✔ Built/)
    expect(await tasks('pushed')).toBe(before)
  })

  test('deploys a commit that changes only the build, and keeps edits and pins', async () => {
    const { handlers } = app.app
    const { connectionId, context } = app
    const target = { connectionId, stack: 'followed' }
    const repository = new TestRepository()
    onTestFinished(() => repository.remove())
    const withData = `${compose()}    volumes: [data:/data]\nvolumes: { data: {} }\n`
    repository.commit('Start', { ...files, 'compose.yaml': withData })
    const read = await handlers.stacks.readGit({ url: repository.url, ref: '', path: '' }, context)
    const { source } = await handlers.stacks.adapt({ ...target, source: read, choices: {} }, context)
    const plan = await handlers.stacks.plan(
      { ...target, source, prune: false, resolveImage: 'always', unreviewed: true },
      context,
    )
    const deploy = async (action: ActionInput) => {
      const operation = await app.runToEnd(action)
      expect(operation.state, formatOperation(operation)).toBe('converged')
    }
    await deploy({ kind: 'stack.deploy', stack: 'followed', plan: plan.id })
    const [node = ''] = Object.keys(await visit())
    expect((await handlers.stacks.drift(target, context)).services).toEqual([])

    await deploy({
      kind: 'service.edit',
      service: 'followed_web',
      changes: [{ field: 'env', name: 'MODE', to: 'edited' }],
      stackFile: true,
    })
    repository.commit('Describe', { 'README.md': 'Notes' })
    expect((await handlers.stacks.newCommits(target, context))?.commits).toEqual([])
    const [firstTime, firstTasks] = [await readTime('page.txt'), await tasks('followed')]
    repository.commit('Add a file that the image does not get', { 'web/unused.txt': '' })
    await deploy({ kind: 'stack.deployNewest', stack: 'followed' })
    expect(await tasks('followed')).toBe(firstTasks)
    repository.commit('Change the page', { 'web/page.txt': 'page two' })
    expect((await handlers.stacks.newCommits(target, context))?.commits).toMatchObject([
      { subject: 'Change the page' },
    ])
    await deploy({ kind: 'stack.deployNewest', stack: 'followed' })
    expect(await visit()).toEqual({ [node]: 'page two' })
    expect(await readTime('page.txt')).toBeGreaterThan(firstTime)
    const spec = await docker(1, 'service inspect --format "{{json .Spec.TaskTemplate}}" followed_web')
    expect(spec).toContain('MODE=edited')
    expect(spec).toContain(`node.hostname==node${node}`)

    // A build does not hold the lock, so a rollback during the build wins.
    repository.commit('Build slowly', {
      'web/Dockerfile': `${DOCKERFILE}RUN until wget -qO- http://${lab.net}.2:5000/v2/go-on/tags/list; do sleep 1; done\n`,
    })
    const slow = await app.run({ kind: 'stack.deployNewest', stack: 'followed' })
    const first = (await handlers.stacks.revisions(target, context)).at(-1)
    await deploy({ kind: 'stack.restore', stack: 'followed', revision: first?.id ?? '' })
    await docker(
      2,
      'tag registry.lab:5000/base:1 registry.lab:5000/go-on && docker push -q registry.lab:5000/go-on',
    )
    const { error } = await app.until(slow, ({ state }) => state !== 'running')
    expect(error?.message).toMatch(/deployed revision \d of followed after this deploy was requested/)
    expect(await page()).toBe('one')
  })

  test('points a running Compose project to Convert', async () => {
    const text = 'services: { web: { image: "registry.lab:5000/web:1.0", network_mode: none } }'
    await lab.exec(
      'node2',
      'sh',
      '-ec',
      'mkdir /legacy; cd /legacy; echo "$1" >compose.yaml; docker compose up -d',
      'sh',
      text,
    )
    const project = create('legacy')
    expect(await project.run('up --yes')).toMatchObject({
      code: 1,
      err: expect.stringContaining('legacy is running with Compose on node2'),
    })
    await docker(2, 'kill legacy-web-1')
    await succeed(project.run('up --dry-run'))
  })

  test('builds the uploaded files of a REST request', async () => {
    const host = await startTestHost(app.app.handlers)
    onTestFinished(() => host.close())
    const { 'compose.yaml': text, ...others } = files
    const body = {
      name: 'rest',
      compose: text,
      files: { ...others, '.env': 'GREETING=hi' },
      project: true,
      wait: 200,
    }
    const response = await sendRequest(host, 'POST', '/api/swarm/deploy-stack', body)
    expect(response.text).toContain('"state":"converged"')
    expect(await page('greeting.txt')).toBe('hi')
  })
})
