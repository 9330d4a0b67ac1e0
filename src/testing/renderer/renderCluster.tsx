// Renders cluster components against a fake client whose responses are validated by the contract.
import { MantineProvider } from '@mantine/core'
import { Notifications, notifications } from '@mantine/notifications'
import { act, render } from '@testing-library/react'
import axe from 'axe-core'
import type { ReactNode } from 'react'
import { MemoryRouter, useLocation } from 'react-router'
import { desktopContract } from '#shared/contract/desktop.ts'
import { contract } from '#shared/contract/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { buildTypedClient } from '#shared/rpc/dispatch.ts'
import { createTestApi } from './testApi.ts'
import { ApiProvider } from '#api/ApiProvider.tsx'
import { applyClusterChanges, emptySnapshot } from '#api/applyClusterChanges.ts'
import { ClusterContext } from '#api/clusterHooks.ts'
import type { ClusterSnapshot, ClusterStore } from '#api/clusterStore.ts'
import { DesktopContext } from '#api/desktop.ts'
import { change, connection, health, node } from './apiFixtures.ts'
import { fakeDrafts } from './fakeDrafts.ts'
import { liveValue } from '#api/liveValue.ts'
import { ConnectionDialogs } from '../../renderer/features/connections/ConnectionDialogs.tsx'
import { cssVariablesResolver } from '../../renderer/theme/cssVariables.ts'
import { theme } from '../../renderer/theme/theme.ts'
import { SharedTooltip } from '../../renderer/theme/SharedTooltip.tsx'
import { DialogProvider } from '../../renderer/features/appShell/DialogProvider.tsx'

export interface Call {
  readonly name: string
  readonly input: unknown
}

/**
 * Handlers keyed by method name, such as `swarm.details`. A stream handler can return an array, in which case
 * the stream sends those items and then stays open.
 */
export type FakeHandlers = Readonly<Record<string, (input: never, signal: AbortSignal) => unknown>>

export interface RenderClusterOptions {
  readonly answers?: FakeHandlers
  readonly snapshot?: Partial<ClusterSnapshot>
  /** Renders the page as the desktop app would. The test can then also provide `desktop.*` handlers. */
  readonly isDesktop?: boolean
}

export interface RenderedCluster {
  /** All requests except streams. */
  readonly calls: readonly Call[]
  readonly inputsOf: (name: string) => readonly unknown[]
  /** The query cache as JSON. */
  readonly dumpCache: () => string
  readonly emitOperation: (operation: Operation) => void
  readonly setSnapshot: (overrides: Partial<ClusterSnapshot>) => void
  readonly rerender: (next: ReactNode) => void
  readonly unmount: () => void
  /** The current route. */
  readonly path: () => string
}

export const connected = {
  state: 'connected',
  since: '2026-01-01T10:00:00.000Z',
  via: 'ssh-stream',
  latencyMs: 12,
  engineVersion: '28.5.2',
  apiVersion: '1.51',
} as const

/** The first manager is the leader. */
export const threeManagers = [1, 2, 3].map((index) =>
  node({
    id: `n${index}`,
    hostname: `node${index}`,
    role: 'manager',
    manager: { leader: index === 1, reachability: 'reachable', address: `10.20.0.1${index}:2377` },
  }),
)

export function renderCluster(
  page: ReactNode,
  { answers = {}, snapshot: overrides = {}, isDesktop = false }: RenderClusterOptions = {},
): RenderedCluster {
  // Mantine stores notifications globally, so clear any that an earlier test left behind.
  notifications.clean()
  const calls: Call[] = []
  const operationQueue = queue<{ reset: boolean; operations: Operation[]; removed: string[] }>()
  const snapshot: ClusterSnapshot = {
    ...applyClusterChanges(emptySnapshot, [
      change({
        reset: true,
        nodes: [...threeManagers, node({ id: 'n4', hostname: 'node4' })],
        health: health(),
      }),
    ]).shown,
    connection: connection(),
    link: connected,
    synced: true,
    live: true,
    asOf: '2026-01-01T10:00:00.000Z',
    problem: null,
    ...overrides,
  }
  const value = liveValue(snapshot)
  const noop = (): void => {}
  const store: ClusterStore = {
    ...value,
    acquire: () => noop,
    setConnection: noop,
    restart: noop,
    close: noop,
  }
  const glance = {
    connectionId: snapshot.connection.id,
    link: snapshot.link,
    problem: snapshot.problem,
    overall: null,
    summary: null,
    worst: null,
    since: null,
    fullestDisk: null,
    figures: null,
    asOf: null,
  }
  const defaults: FakeHandlers = {
    'connections.watch': () => [[{ connection: snapshot.connection, glance }]],
    'actions.watch': () => operationQueue.items(),
    ...fakeDrafts().answers,
    'problems.watch': () => [[]],
    'sites.list': () => [],
    'sites.uptime': () => [],
    'sites.settings': () => ({ enabled: true }),
    'app.info': () => ({
      version: '0.1.0',
      host: 'browser',
      platform: 'linux',
      user: 'deploy',
      role: 'admin',
      since: '2026-01-01T10:00:00.000Z',
      dataDir: '/data',
      secrets: { persistent: false, reason: 'There is no keychain here.' },
    }),
  }
  const respond = (name: string, input: unknown, signal: AbortSignal): unknown => {
    const found = answers[name] ?? defaults[name]
    // Each test handler declares its own input type.
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    return found?.(input as never, signal)
  }
  const client = buildTypedClient(
    { ...contract, ...desktopContract },
    {
      async call(name, method, input, signal) {
        calls.push({ name, input })
        const response = await respond(
          name,
          method.input.parse(input),
          signal ?? new AbortController().signal,
        )
        if (response === undefined && !isVoid(name)) return new Promise(() => {})
        return method.output.parse(response)
      },
      async *listen(name, method, input, signal) {
        const response = respond(name, method.input.parse(input), signal ?? new AbortController().signal)
        for await (const item of isIterable(response) ? response : []) yield method.output.parse(item)
        // Keep the stream open if the handler returned an array or nothing. To end a stream, use a generator.
        if (response === undefined || Array.isArray(response)) await new Promise(() => {})
      },
    },
  )
  const api = createTestApi(client)
  const desktop = isDesktop ? { client: client.desktop, transportStatus: api.transportStatus } : null
  let path = ''
  const wrap = (inner: ReactNode) => (
    <MantineProvider theme={theme} cssVariablesResolver={cssVariablesResolver} env="test">
      <ApiProvider api={api}>
        <Notifications />
        <MemoryRouter initialEntries={['/c/c1/cluster']}>
          <Path onPath={(now) => (path = now)} />
          <DialogProvider>
            <ConnectionDialogs>
              <ClusterContext value={store}>
                <DesktopContext value={desktop}>
                  <main>{inner}</main>
                </DesktopContext>
              </ClusterContext>
            </ConnectionDialogs>
          </DialogProvider>
        </MemoryRouter>
      </ApiProvider>
      <SharedTooltip />
    </MantineProvider>
  )
  const view = render(wrap(page))
  return {
    calls,
    inputsOf: (name) => calls.filter((each) => each.name === name).map((each) => each.input),
    dumpCache: () =>
      JSON.stringify(
        api.queryClient
          .getQueryCache()
          .getAll()
          .map((query) => [query.queryKey, query.state.data]),
      ),
    emitOperation: (operation) => operationQueue.add({ reset: false, operations: [operation], removed: [] }),
    setSnapshot: (next) => act(() => value.set({ ...value.get(), ...next })),
    rerender: (next) => view.rerender(wrap(next)),
    unmount: view.unmount,
    path: () => path,
  }
}

function Path({ onPath }: { readonly onPath: (path: string) => void }) {
  onPath(useLocation().pathname)
  return null
}

const voidMethods: readonly string[] = [
  'swarm.removeBackup',
  'automation.change',
  'connections.connect',
  'connections.connectAll',
  'connections.trustHostKey',
  'desktop.showDownload',
  'drafts.remove',
  'files.rename',
]
const isVoid = (name: string): boolean => voidMethods.includes(name)
const isIterable = (value: unknown): value is AsyncIterable<unknown> | Iterable<unknown> =>
  typeof value === 'object' && value !== null && (Symbol.asyncIterator in value || Symbol.iterator in value)

/** An async queue that never ends. */
function queue<T>() {
  const waiting: T[] = []
  let wake = (): void => {}
  return {
    add(item: T): void {
      waiting.push(item)
      wake()
    },
    async *items(): AsyncGenerator<T> {
      for (;;) {
        const next = waiting.shift()
        if (next === undefined) await new Promise<void>((resolve) => (wake = resolve))
        else yield next
      }
    },
  }
}

// axe uses a canvas to detect icon fonts. jsdom does not implement canvas, so it is stubbed.
Object.defineProperty(HTMLCanvasElement.prototype, 'getContext', { value: () => null })

/** Returns one line per accessibility violation. Color contrast is skipped, because it needs a real browser. */
export async function accessibilityFindings(): Promise<readonly string[]> {
  const { violations } = await axe.run(document.body, {
    rules: { 'color-contrast': { enabled: false }, region: { enabled: false } },
  })
  return violations.flatMap(({ id, nodes }) => nodes.map((each) => `${id}: ${each.html.slice(0, 200)}`))
}
