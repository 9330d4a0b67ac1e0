// For `auditCoverage.integration.test.ts`: the commands for which `methodInputs.ts` has no input that changes anything.
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { UNTIL_RESOLVED } from '#shared/state/alert.ts'
import { TestRepository } from '../stacks/repositoryFixture.ts'
import { first, IMAGE, type MarkedApp, type Target } from './markedApp.ts'
import { NIGHTLY, type MethodInputs } from './methodInputs.ts'

type AdminInputs = { readonly [Domain in keyof MethodInputs]?: Partial<MethodInputs[Domain]> }

export function getAdminInputs(app: MarkedApp, { connectionId, node, service }: Target): AdminInputs {
  const { admin, origin, port, hostFolder } = app
  const connection = { name: 'spare', endpoint: { kind: 'demo', nodes: 1, services: 1 } } as const
  const findConnection = async () =>
    first((await admin.connections.list(undefined)).filter(({ name }) => name === 'spare'))
  const findChannel = async () =>
    first((await admin.alerts.rules(undefined)).channels.filter(({ name }) => name === 'log'))
  const findRule = async () =>
    first((await admin.alerts.rules(undefined)).rules.filter(({ name }) => name === 'Node down'))
  const catalog = new TestRepository(join(hostFolder, '..', 'catalog'))
  const templates = [{ type: 1, title: 'Web', description: 'A web server', image: IMAGE }]
  catalog.commit('Add a template', { 'templates.json': JSON.stringify({ version: '2', templates }) })
  const { url } = catalog
  const scale = { kind: 'service.scale', service, replicas: 1 } as const
  return {
    connections: {
      add: [connection],
      update: async () => [{ id: (await findConnection()).id, to: { ...connection, readOnly: true } }],
      remove: async () => [await findConnection()],
      test: [{ id: connectionId }],
      connect: async () => {
        await admin.connections.disconnect({ id: app.otherId })
        return [{ id: app.otherId }]
      },
      trustHostKey: [
        {
          host: '127.0.0.1',
          port,
          key: `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'A'.repeat(43)}`,
          remember: 'app',
        },
      ],
    },
    nodes: { clearLink: [{ connectionId, node }] },
    templates: { addCatalogue: [{ url }], refreshCatalogue: [{ url }], removeCatalogue: [{ url }] },
    sites: { configure: [{ connectionId, enabled: false }] },
    alerts: {
      saveRule: async () => [{ ...(await findRule()), on: false }],
      removeRule: async () => [await findRule()],
      addChannel: [{ kind: 'webhook', name: 'spare', target: origin }],
      changeChannel: async () => [
        { id: (await findChannel()).id, to: { kind: 'command', name: 'log', target: 'true' } },
      ],
      setQuietHours: async () => [
        {
          id: first((await admin.alerts.rules(undefined)).channels).id,
          quiet: { from: '22:00', to: '06:00' },
        },
      ],
      removeChannel: async () => [await findChannel()],
      testChannel: async () => [
        await admin.alerts.addChannel({ kind: 'command', name: 'test', target: 'true' }),
      ],
      mute: async () => {
        const details = {
          ruleName: 'Down',
          severity: 'critical',
          text: 'broken is down',
          because: null,
          remedy: null,
          link: null,
        }
        const { lastInsertRowid } = app.database
          .prepare(`INSERT INTO alerts (connection_id, key, since, document) VALUES (?, 'gone broken', ?, ?)`)
          .run(connectionId, new Date().toISOString(), JSON.stringify(details))
        return [{ ids: [Number(lastInsertRowid)], until: UNTIL_RESOLVED }]
      },
    },
    problems: { mute: [{ connectionId, ids: [`${node} nodeDown`], until: UNTIL_RESOLVED }] },
    backups: {
      saveDestination: [{ name: 'spare', place: { kind: 'folder', path: hostFolder }, isNew: true }],
      removeDestination: [{ name: 'spare' }],
    },
    volumes: { removeProfile: [{ id: app.profile }] },
    people: {
      add: [{ name: 'spare', role: 'viewer' }],
      revoke: async () =>
        (await admin.people.list(undefined)).flatMap(({ id, name }) =>
          name === 'spare' ? { person: id } : [],
        ),
    },
    alwaysOn: {
      detach: [undefined],
      takeRule: async () => {
        const rule = await admin.automation.add({
          connectionId,
          name: 'Moved',
          on: false,
          when: NIGHTLY,
          actions: [scale],
        })
        return [{ rule: { ...rule, id: randomUUID() }, nextAt: null, runs: [] }]
      },
      takeBuildSecrets: [{ connectionId, app: 'forged', values: { A: 'b' }, replace: true }],
      takeRegistryLogin: [{ server: 'moved.example', username: 'mia', secret: { password: 'spare' } }],
    },
    heartbeat: { set: [{ url: origin }], remove: [undefined] },
  }
}
