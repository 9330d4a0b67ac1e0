// Compares `swarmdeck up` with Compose and with `docker stack deploy`, for a one-line change to ordinary projects
// under traffic. Each measurement runs alone. BENCH_BASELINE names another built checkout, whose commands are timed too.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import {
  projectA,
  projectB,
  pushBaseImages,
  SLOW_START_SECONDS,
  slowProject,
} from '#testing/compose/ordinaryProjects.ts'
import { isLost, requestVersion, startTraffic } from '#testing/compose/siteTraffic.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { labInputFor } from '#testing/lab/labMachines.ts'
import { pipeToLab } from '#testing/lab/substituteImages.ts'
import { createDeployTools, type Deployment } from './helpers/deployTools.ts'
import { findLab, runLab, setLink, type BenchLab } from './helpers/findLab.ts'
import { addCompose, createLabDocker, type LabDocker } from './helpers/labDocker.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { computeStats, formatTable } from './helpers/stats.ts'
import { timeCommands } from './helpers/timeCommands.ts'

const COMPOSE_VERSION = '5.5.1'
const SETTLE_MS = 2000
const COMMAND_RUNS = 5
const LARGE_SERVICES = 200
const FILL_SWARM = `for i in $(seq $(docker service ls -q | wc -l) ${LARGE_SERVICES - 1}); do
  docker service create -d --no-resolve-image --replicas 0 --name filler$i \\
    --label com.docker.stack.namespace=filler$((i / 5)) registry.lab:5000/web:1.0
done`
const LINKS = [
  ['local', 'off'],
  ['100 ms', 'on'],
] as const

/** Times are in seconds. */
interface Sample {
  readonly newCode: number
  readonly exit: number
  readonly lost: number
  readonly downtime: number
}
type Comparison = readonly [swarmdeck: Sample, compose: Sample, registry: Sample]

let lastVersion = 1

export async function bench({ rounds = 3 }: { rounds?: number }): Promise<void> {
  await ensureBuilt()
  // The sites hold ports 80 and 443, and the results are for one node.
  if (process.env['SWARMDECK_LAB']) throw new Error('This benchmark needs its own lab. Unset SWARMDECK_LAB.')
  const lab = await findLab(1)
  const labDocker = createLabDocker(lab, { sharesConnection: true })
  try {
    const text = await measureAll(lab, labDocker, rounds)
    console.log(text)
    writeFileSync(join(import.meta.dirname, 'results/up.md'), text)
  } finally {
    labDocker.close()
    lab.down()
  }
}

async function measureAll(lab: BenchLab, labDocker: LabDocker, rounds: number): Promise<string> {
  const tools = createDeployTools(`${lab.net}.11`, labDocker)
  const toDeployments = (key: string, project: typeof projectA) =>
    [
      tools.withSwarmdeck(`up-${key}`, project),
      tools.withCompose(`compose-${key}`, project),
      tools.withRegistry(`stack-${key}`, project),
      tools.withCompose(`default-${key}`, project, { sharesConnection: false }),
    ] as const
  const projects = { A: toDeployments('a', projectA), B: toDeployments('b', projectB) }
  const [upA, composeA, registryA, defaultComposeA] = projects.A
  const slow = tools.withSwarmdeck('up-slow', slowProject)
  const checkout = process.env['BENCH_BASELINE']
  const baseline = checkout === undefined ? undefined : tools.withSwarmdeck(upA.name, projectA, checkout)
  const measureCommands = async (): Promise<string> => {
    // After parallel builds of one Dockerfile, Compose replaces a container once more, although nothing changed.
    for (const each of [composeA, defaultComposeA])
      await eventually(async () => {
        if ((await each.deploy()).stderr.includes('Recreate')) throw new Error('Compose keeps recreating A.')
      })
    await setLink(lab, 'on')
    const compared = { ours: upA, baseline, compose: defaultComposeA, sharedCompose: composeA }
    const table = await timeCommands(compared, COMMAND_RUNS)
    await setLink(lab, 'off')
    console.error(table)
    return table
  }

  console.error('Deploying the projects')
  await addCompose(labDocker.home, COMPOSE_VERSION)
  await makeTraefikImage(null, labInputFor(lab.folder))
  await pushBaseImages(pipeToLab(lab, 'node1'))
  await runLab(lab, 'databases')
  await tools.startComposeProxy()
  // This deploy sets up the swarm's Traefik.
  await upA.deployFirst()
  await Promise.all([composeA, registryA, defaultComposeA].map((each) => each.deployFirst()))
  const commands = await measureCommands()
  await Promise.all(
    [...projects.A, ...projects.B, slow].map(async (each) => {
      if (!projects.A.includes(each)) await each.deployFirst()
      await waitForVersion(each, 'v1')
      // A setting that a change adds can speed up only the stop of the next one, so the first change is not timed.
      await measureChange(lab, each)
    }),
  )

  const samples = new Map<string, Sample[]>()
  const record = async (deployment: Deployment, link: string) => {
    const key = `${deployment.name}, ${link}`
    const sample = await measureChange(lab, deployment)
    console.error(`${key}: ${formatSample(sample)}`)
    samples.set(key, [...(samples.get(key) ?? []), sample])
  }
  const getMedians = ({ name }: Deployment, link: string): Sample => {
    const median = (figure: keyof Sample) =>
      computeStats(samples.get(`${name}, ${link}`)?.map((each) => each[figure]) ?? []).median
    return {
      newCode: median('newCode'),
      exit: median('exit'),
      lost: median('lost'),
      downtime: median('downtime'),
    }
  }
  for (let round = 0; round < rounds; round += 1) await record(slow, 'local')
  for (const [link, state] of LINKS) {
    await setLink(lab, state)
    for (let round = 0; round < rounds; round += 1)
      for (const [ours, compose, registry, defaultCompose] of [projects.A, projects.B])
        for (const each of [ours, compose, registry, ...(state === 'on' ? [defaultCompose] : [])])
          await record(each, link)
  }
  await setLink(lab, 'off')
  await runLab(lab, 'exec', 'node1', 'sh', '-c', FILL_SWARM)
  const commandsInLargeSwarm = await measureCommands()

  const changes = Object.entries(projects).flatMap(([key, [ours, compose, registry, defaultCompose]]) =>
    LINKS.map(([link, state]) => {
      const { results, ratios } = toRow(`${key}, ${link}`, [
        getMedians(ours, link),
        getMedians(compose, link),
        getMedians(registry, link),
      ])
      return {
        results: [...results, state === 'on' ? formatSample(getMedians(defaultCompose, link)) : ''],
        ratios,
      }
    }),
  )
  const { downtime, lost } = getMedians(slow, 'local')
  const engine = (await tools.docker('version -f {{.Server.Version}}')).stdout.trim()
  return `# swarmdeck up

\`npm run bench -- up --rounds ${rounds}\`. Medians on one node with Engine ${engine}, behind Traefik. The median of two rounds is the lower value.
${describeMachine()}

- **A** is a built Python server and a worker. They have no health check, and ignore SIGTERM.
- **B** adds a health check every 30 s, a migration, and PostgreSQL with a check every 10 s.
- **Compose** is \`docker compose up --build --wait\`, version ${COMPOSE_VERSION}, with the classic builder.
- **The registry route** is \`docker compose build\`, \`push\` and \`docker stack deploy --detach=false\`. Its migration is an unordered job, and the registry is next to the node.

All tools build on the node, over SSH. Swarmdeck connects each time. The Docker commands share one open connection, unless a column says default SSH.
The slow link has a 100 ms round trip, 50 Mbit/s down and 10 up.

## A one-line change

Each result is the seconds until only the new code answers / the seconds until exit / the requests lost at five a second.

${formatTable(
  ['Project, link', '`swarmdeck up`', 'Compose', 'Registry route', 'Compose, default SSH'],
  changes.map(({ results }) => results),
)}

Swarmdeck's time, divided by the other tool's:

${formatTable(
  [
    'Project, link',
    'New code, to Compose',
    'Exit, to Compose',
    'Exit, to the registry route',
    'Exit, to the faster of both',
  ],
  changes.map(({ ratios }) => ratios),
)}

## A site with a volume

This site stops first, handles SIGTERM, and has a health check with \`interval: 60s\` and \`start_period: 5s\`.
It was down for ${downtime.toFixed(1)} s and lost ${lost} requests. That is its own start of ${SLOW_START_SECONDS} s plus ${(downtime - SLOW_START_SECONDS).toFixed(1)} s.

## Other commands

For A, over the slow link. Medians of ${COMMAND_RUNS} runs, with Swarmdeck's ratio to each other tool. CPU time is that of this computer's processes, without the shared connection's.

A baseline is another build, from \`BENCH_BASELINE\`. In a swarm with 5 services:

${commands}

With ${LARGE_SERVICES} services, most of them without replicas:

${commandsInLargeSwarm}
`
}

const waitForVersion = ({ name, site }: Deployment, version: string) =>
  eventually(async () => {
    const response = await requestVersion(site)
    if (response !== version) throw new Error(`${name} responds with ${response} instead of ${version}.`)
  })

async function measureChange(lab: BenchLab, deployment: Deployment): Promise<Sample> {
  const { name, folder, site } = deployment
  lastVersion += 1
  const version = `v${lastVersion}`
  writeFileSync(join(folder, 'version'), version)
  const traffic = startTraffic(site)
  const startedAt = performance.now()
  let exitedAt: number
  try {
    await deployment.deploy()
    exitedAt = performance.now()
    await waitForVersion(deployment, version)
    await pause(SETTLE_MS)
    // The old task may outlive the command, and its exit could lose requests too.
    await eventually(async () => {
      const ids = await runLab(lab, 'exec', 'node1', 'docker', 'ps', '-qf', `name=${name}.web`)
      if (ids.trim().includes('\n')) throw new Error(`${name} still has an old container.`)
    })
  } finally {
    traffic.stop()
  }
  const visits = await traffic.take()
  const lost = visits.filter(isLost)
  const newCodeAt = visits[visits.findLastIndex(({ response }) => response !== version) + 1]?.sentAt
  if (newCodeAt === undefined) throw new Error(`${name} stopped responding with ${version}.`)
  return {
    newCode: (newCodeAt - startedAt) / 1000,
    exit: (exitedAt - startedAt) / 1000,
    lost: lost.length,
    downtime: (newCodeAt - (lost[0]?.sentAt ?? newCodeAt)) / 1000,
  }
}

const formatSample = ({ newCode, exit, lost }: Sample): string =>
  `${newCode.toFixed(1)} / ${exit.toFixed(1)} / ${lost}`

function toRow(label: string, comparison: Comparison) {
  const [ours, compose, registry] = comparison
  const exits = [compose.exit, registry.exit, Math.min(compose.exit, registry.exit)]
  const ratios = [ours.newCode / compose.newCode, ...exits.map((each) => ours.exit / each)]
  return {
    results: [label, ...comparison.map(formatSample)],
    ratios: [label, ...ratios.map((each) => each.toFixed(2))],
  }
}
