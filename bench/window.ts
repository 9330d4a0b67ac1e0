// Times the desktop app over the slow link: its launch with a saved SSH cluster, and then its main pages. Runs only on Linux.
// BENCH_BASELINE names another built checkout, which takes turns with this one.
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { type DesktopSession, electronFlags, startDesktopSession } from '../e2e/electron/session.ts'
import { type Folders, saveConnection, stop } from '../e2e/fixtures/browserHost.ts'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { updateWindowState } from '../src/main/desktop/windowState.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { findLab, setLink } from './helpers/findLab.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { type DesktopWindow, driveWindow } from './helpers/remote/desktopWindow.ts'
import { createLabHome } from './helpers/remote/remoteApp.ts'
import { NODES, PREFIX, RemoteLab } from './helpers/remote/remoteLab.ts'
import { paintTime } from './helpers/start/paintTime.ts'
import { computeStats, formatTable } from './helpers/stats.ts'

const SERVICES_PER_STACK = 5
const LARGE_SERVICES = 200
/** Pages are timed only in the first rounds, to keep the run short. */
const PAGE_ROUNDS = 3
/** The time that a user looks at Overview before the first click. */
const FIRST_CLICK_MS = 2000
const STACK = `${PREFIX}-0`

const sidebar = (path: string): string => `nav a[href$="/${path}"]`
/** Each step clicks a link, and is done when the page that it opens has the element `shows`. */
const PAGES = [
  { name: 'Services', link: sidebar('services'), shows: '[data-row]' },
  { name: 'A service', link: `main a[href$="/${STACK}_part0"]`, shows: '[data-row]' },
  { name: 'Its logs', link: 'main [data-href$="/logs"]', shows: '[aria-label="Log lines"] [data-index]' },
  { name: 'Stacks', link: sidebar('stacks'), shows: '[data-row]' },
  { name: 'A stack', link: `main a[href$="/stacks/${STACK}"]`, shows: '[data-row]' },
  { name: 'Nodes', link: sidebar('nodes'), shows: '[data-row]' },
  // The first rows come from the services' mounts. The status is hidden once all nodes have responded.
  { name: 'Storage', link: sidebar('storage'), shows: '[data-row]', hides: '[role=status][data-shown]' },
  { name: 'Overview', link: sidebar('overview'), shows: 'section li' },
]

interface Build {
  readonly appDir: string
  readonly direct: Folders
  readonly bastion: Folders
  /** Milliseconds, by row. */
  readonly times: Map<string, number[]>
}

/** @param rounds how many times each build is launched in each case */
export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  await ensureBuilt()
  const session = await startDesktopSession()
  const found = await findLab(NODES.length)
  const lab = new RemoteLab(found)
  const checkout = process.env['BENCH_BASELINE']
  const builds = [session.appDir, ...(checkout === undefined ? [] : [session.makeReadable(checkout)])].map(
    (appDir): Build => ({
      appDir,
      direct: createProfile(session, lab, []),
      bastion: createProfile(session, lab, [2]),
      times: new Map(),
    }),
  )
  const measure = async (name: string, profile: 'direct' | 'bastion', count: number): Promise<void> => {
    for (let round = 0; round < count; round += 1)
      for (const build of round % 2 === 0 ? builds : builds.toReversed()) {
        const record = (row: string, ms: number): void =>
          void build.times.set(`${row}, ${name}`, [...(build.times.get(`${row}, ${name}`) ?? []), ms])
        await launch(session, build.appDir, build[profile], async (window, ms) => {
          record('Launch', ms)
          if (profile === 'bastion' || round >= PAGE_ROUNDS) return
          await pause(FIRST_CLICK_MS)
          for (const page of PAGES) record(page.name, await timeClick(window, page))
        })
      }
  }
  try {
    await createServices(lab, 0, SERVICES_PER_STACK)
    // The third start is the first that uses all code caches.
    for (const { appDir, direct, bastion } of builds)
      for (const folders of [direct, direct, bastion, bastion])
        await launch(session, appDir, folders, () => pause(500))
    await setLink(found, 'on')
    await measure(`${SERVICES_PER_STACK} services`, 'direct', rounds)
    await measure(`${SERVICES_PER_STACK} services, through a bastion`, 'bastion', rounds)
    await createServices(lab, SERVICES_PER_STACK, LARGE_SERVICES)
    await measure(`${LARGE_SERVICES} services`, 'direct', Math.min(rounds, PAGE_ROUNDS))
    const text = formatReport(builds, rounds, session.runtime.version)
    console.log(text)
    writeFileSync(join(import.meta.dirname, 'results', 'window.md'), text)
  } finally {
    for (const { direct, bastion } of builds) for (const folders of [direct, bastion]) folders.remove()
    await session.close()
    await setLink(found, 'off')
    await lab.cleanUp()
    found.down()
  }
}

/** Only the first stack has tasks. */
function createServices(lab: RemoteLab, from: number, to: number): Promise<void> {
  const specs = Array.from({ length: to - from }, (_, offset) => {
    const index = from + offset
    const stack = `${PREFIX}-${Math.floor(index / SERVICES_PER_STACK)}`
    const Name = `${stack}_part${index % SERVICES_PER_STACK}`
    const Labels = { [STACK_LABEL]: stack }
    const Mounts = index === 0 ? [{ Type: 'volume', Source: `${Name}-data`, Target: '/data' }] : []
    const ContainerSpec = { Image: 'registry.lab:5000/chatty:1.0', Env: ['RATE=1'], Labels, Mounts }
    const Mode = { Replicated: { Replicas: stack === STACK ? 1 : 0 } }
    return { Name, Labels, Mode, TaskTemplate: { ContainerSpec } }
  })
  return lab.createObjects('services', specs)
}

/** Creates a home and a data folder whose last cluster is the lab. */
function createProfile(session: DesktopSession, lab: RemoteLab, jumpNodes: readonly number[]): Folders {
  const { folders, key: path } = createLabHome(lab)
  const hop = (node: number) =>
    ({ host: lab.address(node), user: 'root', auth: { kind: 'key', path } }) as const
  const endpoint = { kind: 'ssh' as const, ...hop(1), jump: jumpNodes.map(hop) }
  updateWindowState(folders.data, { lastCluster: saveConnection(folders.data, { name: 'lab', endpoint }) })
  session.giveToUser(dirname(folders.home))
  return folders
}

/** Calls `work` with the time from the launch until Overview was painted. */
async function launch(
  session: DesktopSession,
  appDir: string,
  folders: Folders,
  work: (window: DesktopWindow, launchMs: number) => Promise<void>,
): Promise<void> {
  const preloads = ['start/reportPaint.cjs', 'remote/windowDriver.cjs'].flatMap((script) => [
    '-r',
    session.makeReadable(join(import.meta.dirname, 'helpers', script)),
  ])
  // Endless animations use a lot of CPU without a GPU.
  const flags = [...electronFlags, '--force-prefers-reduced-motion', '--data', folders.data]
  const launchedAt = Date.now()
  const electron = session.spawn(session.runtime.executable, [...preloads, appDir, ...flags], folders)
  try {
    const launchMs = (await paintTime(electron)) - launchedAt
    await work(driveWindow(electron), launchMs)
  } finally {
    await stop(electron, 30_000)
  }
}

async function timeClick(window: DesktopWindow, page: (typeof PAGES)[number]): Promise<number> {
  await pause(300)
  await window.waitFor(`document.querySelector(${JSON.stringify(page.link)}) !== null`)
  return Number(await window.evaluate(`(${clickAndWait.toString()})(${JSON.stringify(page)})`))
}

/** Runs in the page. Resolves to the time until the end of the first frame that has the data. */
async function clickAndWait({ link, shows, hides = ':not(*)' }: (typeof PAGES)[number]): Promise<number> {
  const target = document.querySelector<HTMLElement>(link)!
  const path = (target.dataset['href'] ?? target.getAttribute('href'))?.replace(/^.*#/, '')
  const start = performance.now()
  target.click()
  do await new Promise(requestAnimationFrame)
  while (document.querySelector(`main[data-page="${path}"]:not(:has(${hides})) ${shows}`) === null)
  await new Promise((resolve) => setTimeout(resolve))
  return performance.now() - start
}

function formatReport(builds: readonly Build[], rounds: number, electronVersion: string): string {
  const seconds = (ms: number): string => (ms / 1000).toFixed(2)
  const rows = [...(builds[0]?.times.keys() ?? [])].map((row) => {
    const samples = builds.map(({ times }) => times.get(row) ?? [])
    const [own = 0, other] = samples.map((each) => computeStats(each).median)
    const cells = samples.map(
      (each) =>
        `${seconds(computeStats(each).median)} s (${seconds(Math.min(...each))} to ${seconds(Math.max(...each))})`,
    )
    return [row, ...cells, ...(other === undefined ? [] : [(own / other).toFixed(2)])]
  })
  return `# The window over a slow link

${formatTable(['', 'Swarmdeck', ...(builds.length > 1 ? ['baseline', 'ratio'] : [])], rows)}

\`npm run bench -- window\`: three nodes behind a link with a 100 ms round trip. Median and range of ${rounds} rounds, or of ${Math.min(rounds, PAGE_ROUNDS)} for pages and for ${LARGE_SERVICES} services. A launch has warm code caches and a saved SSH cluster, and ends when Overview is painted with its health, stacks and nodes. The bastion is another node. A page is timed at its first visit, from the click to the first frame with its rows. Five services have a task, and the others have no replicas.

${describeMachine(`, Electron ${electronVersion}`)}
`
}
