// Times `swarmdeck up` as a whole process, on three nodes. After a one-line change, it is compared with
// `docker compose build`, `push` and `docker stack deploy --detach=false`. Without a change, it is compared with
// `swarmdeck plan` of the same stack. `largeContext.ts` adds a large project over a slow link.
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { compareRuns } from './helpers/compareRuns.ts'
import { findLab } from './helpers/findLab.ts'
import { createLabDocker } from './helpers/labDocker.ts'
import { measureLargeContext } from './helpers/largeContext.ts'
import { formatTable } from './helpers/stats.ts'

const execute = promisify(execFile)
const CLI = join(import.meta.dirname, '../out/main/cli.js')
const LAB = join(import.meta.dirname, '../e2e/lab/lab.sh')
const DOCKERFILE = 'FROM registry.lab:5000/up-base:1\nCOPY page.txt /www/page.txt\n'

/** The lab may lack a routing mesh, so each node's task publishes a host port. */
const compose = (port: number): string => `services:
  web:
    build: ./web
    image: registry.lab:5000/up-web:1
    stop_grace_period: 0s
    ports: [{ target: 80, published: ${port}, mode: host }]
    deploy: { replicas: 3, endpoint_mode: dnsrr, update_config: { parallelism: 0 } }
`

export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  await ensureBuilt()
  const lab = await findLab()
  const labDocker = createLabDocker(lab)
  const { home, close } = labDocker
  const onNode1 = (script: string, ...args: string[]) =>
    execute(LAB, ['exec', 'node1', 'sh', '-ec', script, 'sh', ...args], {
      env: { ...process.env, LAB: lab.folder },
    })
  const cwd = join(home, 'benchup')
  const swarmdeck = (...args: string[]) =>
    execute(process.execPath, [CLI, ...args, '-H', `ssh://root@${lab.net}.11`], {
      cwd,
      env: { HOME: home, PATH: process.env['PATH'] },
    })
  const change = (port: number, deploy: (page: string) => Promise<unknown>) => async () => {
    const page = randomUUID()
    await deploy(page)
    for (const node of [11, 12, 13])
      if ((await (await fetch(`http://${lab.net}.${node}:${port}/page.txt`)).text()) !== page)
        throw new Error(`${lab.net}.${node}:${port} does not serve the new page.`)
  }
  const up = change(8081, (page) => {
    writeFileSync(join(cwd, 'web/page.txt'), page)
    return swarmdeck('up')
  })
  const docker = change(8082, (page) =>
    onNode1(
      'cd /up; printf %s "$1" >web/page.txt; docker compose build; docker compose push; docker stack deploy --detach=false -c compose.yaml benchdocker',
      page,
    ),
  )
  try {
    await onNode1(
      `mkdir -p /up/web; cd /up; head -c 100M /dev/urandom >big
      printf 'FROM registry.lab:5000/web:1.0\\nCOPY big /big\\n' >Dockerfile
      docker build -q -t registry.lab:5000/up-base:1 .; docker push -q registry.lab:5000/up-base:1
      printf %s "$1" >compose.yaml; printf %s "$2" >web/Dockerfile`,
      compose(8082),
      DOCKERFILE,
    )
    mkdirSync(join(cwd, 'web'), { recursive: true })
    writeFileSync(join(cwd, 'compose.yaml'), compose(8081))
    writeFileSync(join(cwd, 'web/Dockerfile'), DOCKERFILE)
    writeFileSync(join(cwd, 'stack.yml'), compose(8082))
    // The first deploys transfer the base image, so they are not timed.
    await up()
    await docker()
    const changed = await compareRuns(rounds, [up, docker])
    const unchanged = await compareRuns(rounds, [
      () => swarmdeck('up'),
      () => swarmdeck('plan', '-c', 'stack.yml', 'benchdocker'),
    ])
    const large = await measureLargeContext(lab, labDocker, rounds)
    const text = [
      '# swarmdeck up',
      '',
      `\`npm run bench -- up --rounds ${rounds}\`. Medians for one built service with a 100 MB base image and a task on each of three nodes.`,
      'Swarmdeck connects over SSH and uses no registry. The Docker commands run on the manager itself, with a registry on the same network.',
      'The large context has 300 MB in 35,000 files. Both commands build it on the manager, over a link with a 100 ms round trip, 50 Mbit/s down and 10 up.',
      `${cpus().length} CPUs (${cpus()[0]?.model ?? 'unknown'}), load ${loadavg()[0]?.toFixed(1) ?? '?'}.`,
      '',
      formatTable(
        ['`swarmdeck up`', 'Baseline', 'Swarmdeck', 'Baseline’s result', 'Ratio'],
        [
          [
            'After a one-line change',
            '`compose build`, `push` and `stack deploy --detach=false`',
            ...changed,
          ],
          ['Without changes', '`swarmdeck plan`', ...unchanged],
          ...large,
        ],
      ),
      '',
    ].join('\n')
    console.log(text)
    writeFileSync(join(import.meta.dirname, 'results/up.md'), text)
  } finally {
    await onNode1('docker stack rm benchup benchdocker benchlarge').catch(() => {})
    close()
    lab.down()
  }
}
