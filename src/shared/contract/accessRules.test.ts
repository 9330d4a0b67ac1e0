// Tests the access rules that the methods declare. `dispatch.test.ts` tests how they are enforced.
import { expect, it } from 'vitest'
import { stub } from '#testing/stub.ts'
import type { Method } from './defineMethod.ts'
import { contract } from './index.ts'

const methods = new Map<string, Method>(
  Object.entries(contract).flatMap(([domain, verbs]) =>
    Object.entries(verbs).map(([verb, method]) => [`${domain}.${verb}`, method] as const),
  ),
)

it('gives each method these rules', () => {
  const describeRules = ({ kind, rules: { role, clusters, stacks, ...rules } }: Method): string =>
    [
      role ?? (kind === 'command' ? 'operator' : 'viewer'),
      clusters && `${String(clusters)} of the clusters`,
      rules.needs && 'depends on the input',
      rules.show && 'filtered',
      rules.isVerbatim && 'not masked',
      stacks?.about && (stacks.about.length === 0 ? 'any stack' : 'own stacks'),
      stacks?.toChange && 'like a change',
      stacks?.show && 'filtered by stack',
    ]
      .filter(Boolean)
      .join(', ')
  const groups = [...Map.groupBy(methods, ([, method]) => describeRules(method))].map(
    ([rules, group]) =>
      `${rules}:\n  ${group
        .map(([name]) => name)
        .join(' ')
        .replaceAll(/(.{80,}?) /g, '$1\n  ')}`,
  )
  expect(groups.sort().join('\n')).toMatchInlineSnapshot(`
    "admin, all of the clusters:
      connections.add connections.update connections.remove connections.testWithProgress
      connections.trustHostKey connections.found connections.configuredUsers connections.jumpHosts
      connections.keyFiles connections.openDemo nodes.setLink nodes.setLogin nodes.clearLink
      automation.localReason automation.followMove backups.saveDestination backups.removeDestination
      rebuild.propose setup.create setup.get setup.change setup.remove setup.watch setup.check
      setup.stopChecking setup.provideSecret setup.run setup.undo setup.unlockKey alwaysOn.get
      alwaysOn.attach alwaysOn.detach alwaysOn.planForget alwaysOn.forget alwaysOn.servers
      alwaysOn.planInstall alwaysOn.install alwaysOn.update alwaysOn.uninstall alwaysOn.progress
      alwaysOn.stop alwaysOn.open alwaysOn.plan alwaysOn.urlDigests alwaysOn.takeRule alwaysOn.newestRevisions
      alwaysOn.takeRevisions alwaysOn.appLocalReason alwaysOn.takeBuildSecrets alwaysOn.takeRegistryLogin
      heartbeat.get heartbeat.set heartbeat.remove heartbeat.test
    admin:
      nodeUpdates.check stacks.readFolder templates.addCatalogue templates.refreshCatalogue
      templates.removeCatalogue sites.configure standalone.readProject alerts.addChannel
      alerts.changeChannel alerts.removeChannel alerts.setQuietHours alerts.findTelegramChats
      swarm.joinToken swarm.unlockKey swarm.keepUnlockKey swarm.readBackup swarm.removeBackup
      people.add people.revoke
    operator, all of the clusters:
      registries.logIn backups.files backups.download
    operator, any stack:
      drafts.list problems.mute
    operator, depends on the input, any stack:
      connections.connect
    operator, depends on the input, own stacks:
      stacks.plan stacks.planRevision stacks.newestFiles actions.run actions.detach actions.clear
      alerts.mute automation.add automation.change automation.remove automation.run terminals.open
      terminals.write terminals.resize terminals.restart terminals.program terminals.close
      forwards.close
    operator, depends on the input:
      connections.test connections.disconnect connections.provideSecret connections.answer
      builds.hold standalone.hold
    operator, none of the clusters, any stack:
      connections.connectAll files.uploadPiece files.uploadEnd files.uploadCancel stacks.listUploadNeeds
    operator, none of the clusters, depends on the input, any stack:
      stacks.readGit
    operator, none of the clusters, depends on the input:
      apps.refs apps.look
    operator, none of the clusters:
      builds.forget apps.plan
    operator, own stacks, like a change:
      files.list files.read files.warning files.save files.createFolder files.rename files.remove
      files.download files.upload
    operator, own stacks:
      stacks.planStorage templates.files drafts.get drafts.save drafts.remove forwards.open
    operator:
      exposure.check exposure.dismiss exposure.restore nodes.testNetwork nodes.setNetworkInterval
      nodes.testLink nodes.answerLink apps.lookUp apps.saveLogin apps.forgetLogin webhooks.secret
      webhooks.renew webhooks.turnOff webhooks.setAddress secrets.findCertificate registries.test
      registries.logOut alerts.saveRule alerts.removeRule alerts.testChannel automation.followLabels
      backups.measureHostPath backups.acceptSize volumes.confirmLocal volumes.exports volumes.test
      volumes.needsNoCopy volumes.saveProfile volumes.removeProfile
    viewer, any stack:
      cluster.info cluster.health cluster.statistics cluster.watch cluster.networks cluster.events
      cluster.watchEvents nodes.list sites.uptime sites.outages problems.watch
    viewer, depends on the input, filtered, any stack:
      connections.get
    viewer, depends on the input, filtered, own stacks, like a change:
      actions.preview
    viewer, depends on the input, filtered, own stacks:
      actions.get automation.get
    viewer, depends on the input, not masked, own stacks:
      stacks.written
    viewer, depends on the input, own stacks:
      stacks.adapt stacks.compare stacks.revision terminals.read
    viewer, filtered by stack:
      services.list services.variables stacks.list stacks.removed sites.list secrets.list
      secrets.watch configs.list configs.watch metrics.watch metrics.now alerts.history
      volumes.read
    viewer, filtered, any stack:
      automation.runs
    viewer, filtered, filtered by stack:
      alerts.watch automation.watch
    viewer, none of the clusters, any stack:
      app.info app.background stacks.editService templates.list automation.readSchedule
      alwaysOn.status
    viewer, none of the clusters, depends on the input, own stacks:
      stacks.check
    viewer, none of the clusters, filtered, any stack:
      connections.list connections.watch setup.list people.list
    viewer, none of the clusters, filtered, filtered by stack:
      actions.watch actions.audit terminals.watch forwards.watch
    viewer, none of the clusters, filtered:
      alerts.rules
    viewer, none of the clusters:
      apps.logins registries.list backups.destinations volumes.profiles
    viewer, not masked, own stacks:
      logs.read logs.search
    viewer, not masked:
      apps.buildLog
    viewer, own stacks, filtered by stack:
      secrets.get configs.get networks.get
    viewer, own stacks:
      services.get services.inspect services.tasks services.watchTasks tasks.inspect tasks.addresses
      tasks.processes stacks.get stacks.drift stacks.newCommits stacks.newTemplate stacks.revisions
      stacks.watchRevisions stacks.export templates.firstVisit sites.check configs.read
      metrics.history automation.previewLoad forwards.ports volumes.failures
    viewer:
      cluster.singlePoints exposure.review nodes.get nodes.inspect nodes.tasks nodes.failure
      nodes.machine nodes.disk nodes.network nodes.watchNetwork nodes.ufwCommand nodes.watchLinks
      nodeUpdates.list nodeUpdates.get stacks.historySettings apps.list apps.commits apps.offers
      apps.builds apps.errors apps.ask apps.dns sites.settings previews.offers previews.report
      previews.shares webhooks.get standalone.compose standalone.projects standalone.nodeProjects
      standalone.ps standalone.unset networks.local alerts.news alerts.preview automation.cronjobProposals
      backups.read backups.newest backups.definitions backups.previewData backups.previewRetention
      swarm.standing swarm.addresses swarm.details swarm.hasKeptUnlockKey swarm.certificates
      swarm.recovery swarm.knownManagers swarm.backups volumes.mounted volumes.image images.read
      images.newer"
  `)
})

const admin = { role: 'admin' }
const onCluster = { clusters: ['a'] }
const repository = { sources: [{ kind: 'repository', id: '/repo' }] }
const revision = { sources: [{ kind: 'revision', id: 'r' }] }
const withVariables = { stack: 'shop', source: { variablesOf: 'r' } }
const rotateCa = { kind: 'swarm.rotateCa' }
const restart = { kind: 'service.restart', service: 'web' }
const terminalMethods = 'read write resize restart program close'.replaceAll(/\w+/g, 'terminals.$&')

it.each<[string, object, object]>([
  ['connections.get connections.test connections.connect connections.disconnect', { id: 'a' }, onCluster],
  ['connections.provideSecret connections.answer', { id: 'a' }, onCluster],
  ['connections.test', { endpoint: {} }, admin],
  ['stacks.check stacks.adapt stacks.plan stacks.written', withVariables, revision],
  ['stacks.planRevision stacks.revision', { revision: 'r' }, revision],
  ['stacks.compare', { left: 'r' }, revision],
  ['stacks.compare', { right: 'r' }, revision],
  ['stacks.plan', { source: { git: { url: '/repo' } } }, repository],
  ['stacks.plan', { source: {}, replacedProject: {} }, admin],
  ['stacks.newestFiles', { from: { url: '/repo' } }, repository],
  ['stacks.readGit apps.refs apps.look', { url: '/repo' }, repository],
  ['builds.hold', { origin: { kind: 'git', url: '/repo' } }, repository],
  ['builds.hold standalone.hold', { origin: { kind: 'folder' }, folder: '/srv' }, admin],
  ['actions.run', { action: rotateCa }, admin],
  ['actions.run actions.preview', { action: { kind: 'backup.remove', copies: [] } }, { clusters: 'all' }],
  ['actions.detach actions.get', { operationId: 'a' }, { clusters: ['operation a'] }],
  ['actions.clear', { operationIds: ['a', 'b'] }, { clusters: ['operation a', 'operation b'] }],
  ['alerts.mute', { ids: [1, 2] }, { clusters: ['alert 1', 'alert 2'] }],
  ['automation.get', { id: 'a' }, { clusters: ['rule a'] }],
  [
    'automation.change automation.remove automation.run',
    { id: 'a', to: {} },
    { ...admin, clusters: ['rule a'] },
  ],
  ['automation.change', { id: 'a', to: { actions: [restart] } }, { ...admin, clusters: ['rule a'] }],
  ['automation.add', { actions: [restart, rotateCa] }, admin],
  ['automation.add', { keepId: 'a', actions: [restart] }, { ...admin, clusters: 'all' }],
  ['terminals.open', { target: { kind: 'node' } }, admin],
  ['terminals.open', { target: { kind: 'task' } }, { role: 'operator' }],
  [terminalMethods, { id: 'a' }, { ...admin, clusters: ['terminal a'] }],
  ['forwards.close', { id: 'a' }, { clusters: ['forward a'] }],
])('%s with %j needs %j', (names, input, needed) => {
  const find = (kind: string, ids: readonly unknown[]) =>
    ({ role: 'admin', clusters: ids.map((id) => `${kind} ${String(id)}`) }) as const
  for (const name of names.split(' '))
    expect([name, methods.get(name)?.rules.needs?.(input, find)]).toMatchObject([name, needed])
})

it.each<[string, object, string]>([
  ['stacks.check', withVariables, 'revision r'],
  ['stacks.adapt stacks.plan stacks.written', withVariables, 'stack shop, revision r'],
  ['stacks.export', {}, 'all stacks'],
  ['stacks.export', { stack: 'shop', service: 'web' }, 'stack shop, service web'],
  ['drafts.get drafts.save drafts.remove', { form: 'stack', subject: 'shop' }, 'stack shop'],
  ['logs.read logs.search', { target: { kind: 'services', ids: ['a', 'b'] } }, 'service a, service b'],
  ['logs.read logs.search terminals.open', { target: { kind: 'task', id: 'a' } }, 'task a'],
  ['logs.read logs.search terminals.open', { target: { kind: 'node', id: 'a' } }, 'all stacks'],
  ['metrics.history', { subject: { kind: 'node', id: 'a' } }, 'all stacks'],
  ['actions.run actions.preview', { action: restart }, 'service web'],
  ['actions.detach actions.get', { operationId: 'a' }, 'operation a'],
  ['actions.clear', { operationIds: ['a', 'b'] }, 'operation a, operation b'],
  ['alerts.mute', { ids: [1, 2] }, 'alert 1, alert 2'],
  ['automation.add', { when: { kind: 'schedule' }, actions: [restart] }, 'service web'],
  ['automation.add', { when: { kind: 'schedule' }, actions: [restart, rotateCa] }, 'all stacks'],
  ['automation.add', { when: { kind: 'alert' }, actions: [restart] }, 'all stacks'],
  ['automation.change', { id: 'a', to: { when: { kind: 'alert' } } }, 'all stacks'],
  ['automation.change', { id: 'a', to: { actions: [rotateCa] } }, 'all stacks'],
  ['automation.get automation.change automation.remove automation.run', { id: 'a', to: {} }, 'rule a'],
  [terminalMethods, { id: 'a' }, 'terminal a'],
  ['forwards.close', { id: 'a' }, 'forward a'],
])('%s with %j needs access to %s', (names, input, expected) => {
  for (const name of names.split(' ')) {
    const resources = methods.get(name)?.rules.stacks?.about?.(input)
    const actual =
      resources === null ? 'all stacks' : resources?.map(({ kind, id }) => `${kind} ${id}`).join(', ')
    expect([name, actual]).toEqual([name, expected])
  }
})

// In these responses, the word “hidden” marks everything that the token must not see.
const scope = {
  names: new Set(['shop']),
  has: (_: string, resources: { id: string }[] | null) =>
    resources?.every(({ id }) => id.startsWith('shop')) ?? false,
}
const perCluster = [{ connectionId: 'a' }, { connectionId: 'hidden' }]
const perStack = [{ stack: 'shop' }, { stack: 'hidden' }, { stack: null, name: 'hidden' }]
const task = { kind: 'task' }
const perTask = ['shop_web.1', 'hidden.1'].map((name) => ({ name, target: task }))
const perService = ['shop_web', 'hidden'].map((id) => ({ id, serviceId: id, serviceName: id }))
const secret = { base: 'key', stack: 'shop', users: perStack, rollbacks: ['shop_web', 'hidden'] }
const users = ['shop_web', 'hidden'].map((service) => ({ service }))
const volume = { stack: 'shop', on: [{ users }], services: perStack, failures: users }
const runWithOutput = { results: [{ serviceName: 'hidden' }] }

it.each<[string, string, unknown]>([
  ['alerts.watch forwards.watch actions.audit', 'operator', perCluster],
  ['connections.list', 'operator', [{ id: 'a' }, { id: 'hidden' }]],
  ['connections.watch', 'operator', [{ connection: { id: 'a' } }, { connection: { id: 'hidden' } }]],
  ['actions.watch', 'operator', { operations: perCluster }],
  ['actions.preview', 'viewer', { title: '', stackFile: 'hidden' }],
  ['terminals.watch', 'operator', perCluster.map((each) => ({ ...each, target: task }))],
  [
    'terminals.watch',
    'operator',
    [task, { kind: 'node', id: 'hidden' }].map((target) => ({ connectionId: 'a', target })),
  ],
  ['automation.runs automation.watch', 'viewer', { rules: [], runs: [{ id: 'a', results: ['hidden'] }] }],
  ['automation.runs automation.watch', 'operator', { rules: [], runs: [{ results: perService }] }],
  ['automation.get', 'operator', { actions: [], last: runWithOutput }],
  ['automation.watch', 'operator', { rules: [{ actions: [], last: runWithOutput }], runs: [] }],
  ['people.list', 'admin', [{ isYou: true }, { name: 'hidden' }]],
  ['setup.list', 'admin', ['hidden']],
])('%s filters the response for a limited %s (%#)', (names, role, response) => {
  for (const name of names.split(' ')) {
    const shown = methods
      .get(name)
      ?.rules.show?.(response, stub({ role, clusters: new Set(['a']), stacks: scope }))
    expect(`${name} ${JSON.stringify(shown ?? response)}`).not.toContain('hidden')
  }
})

it('hides a rule’s command from a viewer', () => {
  const rule = { actions: [{ kind: 'service.exec', service: 'web', command: 'hidden' }] }
  const show = (name: string, response: object) =>
    methods.get(name)?.rules.show?.(response, stub({ role: 'viewer' }))
  const shown = JSON.stringify([
    show('automation.get', rule),
    show('automation.watch', { rules: [rule], runs: [] }),
  ])
  expect(shown.match(/service.exec|hidden/g)).toEqual(['service.exec', 'service.exec'])
})

it.each<[string, unknown]>([
  ['services.list sites.list stacks.removed', perStack],
  ['stacks.list', [{ name: 'shop' }, { name: 'hidden' }]],
  ['secrets.get configs.get', secret],
  [
    'secrets.list secrets.watch configs.list configs.watch',
    [secret, { ...secret, base: 'hidden', stack: null, users: [] }],
  ],
  ['networks.get', { services: perService, containers: perTask }],
  ['forwards.watch terminals.watch', perTask],
  ['metrics.watch metrics.now', { nodes: ['hidden'], services: perService, tasks: perService }],
  [
    'alerts.watch',
    [
      { link: { kind: 'stack', name: 'shop' } },
      { link: { kind: 'service', name: 'hidden' } },
      { text: 'hidden' },
    ],
  ],
  [
    'actions.audit',
    [
      { what: 'stack.deploy', target: 'shop' },
      { what: 'service.scale', target: 'hidden' },
      { what: 'person.add', target: 'shop hidden' },
    ],
  ],
  ['volumes.read', { volumes: [volume, { ...volume, name: 'hidden', stack: null, services: [] }] }],
  ['terminals.watch', [perTask[0], { name: 'shop', target: { kind: 'node', id: 'hidden' } }]],
  [
    'actions.watch',
    { operations: ['shop_web', 'hidden'].map((service) => ({ action: { ...restart, service } })) },
  ],
  [
    'automation.watch',
    {
      rules: ['shop_web', 'hidden'].map((id) => ({ id, when: {}, actions: [{ ...restart, service: id }] })),
      runs: [{ ruleId: 'shop_web' }, { ruleId: 'hidden' }],
    },
  ],
])('%s shows only the token’s stacks (%#)', (names, response) => {
  for (const name of names.split(' ')) {
    const shown = JSON.stringify(methods.get(name)?.rules.stacks?.show?.(response, stub(scope), {}))
    expect(`${name} ${shown}`).not.toContain('hidden')
    expect(shown).toContain('shop')
  }
})
