// The inputs with which `secretLeaks.integration.test.ts` calls each method. Aim the inputs of a new method at the markers.
import { pathToFileURL } from 'node:url'
import type { InputOf, Method } from '#shared/contract/defineMethod.ts'
import type { AppContract, Client } from '#shared/contract/index.ts'
import type { AlertRule } from '#shared/state/alert.ts'
import { first, IMAGE, toSource, type MarkedApp, type Target } from './markedApp.ts'

/** `adminOnly` is for methods that need an admin of all clusters. Use a function to create an object first. */
export type Inputs<T> = readonly T[] | (() => Promise<readonly T[]>) | 'adminOnly'
export type MethodInputs = {
  readonly [D in keyof AppContract]: {
    readonly [N in keyof AppContract[D]]: AppContract[D][N] extends Method
      ? Inputs<InputOf<AppContract[D][N]>>
      : never
  }
}

export const NIGHTLY = { kind: 'schedule', words: 'daily at 3', cron: '0 3 * * *', timeZone: 'UTC' } as const

export function getMethodInputs(app: MarkedApp, target: Target, client: Client): MethodInputs {
  const { admin, hostFolder, hostRepository, shopRepository, revision, share, profile } = app
  const { connectionId, stack, service } = target
  const locations = [
    ...[
      hostFolder,
      hostRepository,
      ` "${hostRepository}" `,
      `/${hostRepository}/.git`,
      pathToFileURL(hostRepository).href,
      '~/repository',
      `${shopRepository}/../repository`,
      shopRepository,
      `${app.origin}/private.git`,
    ].map((url) => ({ url, ref: '', path: '' })),
    { url: shopRepository, ref: '', path: hostFolder },
  ]
  const variables = app.variableNames.map((name) => `\${${name}}`).join('-')
  const withVariables = [
    `image: "x:${variables}"`,
    `image: x, ports: ["${variables}"]`,
    `image: "x:${variables}", build: .`,
  ].map((fields) => ({
    ...target,
    source: { ...toSource(`services: { web: { ${fields} } }`), variablesOf: revision },
  }))
  const readsHostFolder = {
    ...toSource('services: { web: { image: "x:${A}", env_file: .env } }'),
    origin: { folder: hostFolder, home: hostFolder },
  }
  const drafts = ['', stack].map((subject) => ({ connectionId, form: 'stack' as const, subject }))
  const answers = { node: 'demo-node1', domain: '', port: 8099, values: {} }
  const onApp = { connectionId, app: 'forged' }
  const subject = { kind: 'service', id: target.serviceId } as const
  const scale = { kind: 'service.scale', service, replicas: 1 } as const
  const rule = { connectionId, name: 'Scale', on: false, when: NIGHTLY, actions: [scale] }
  const alertRule: AlertRule = {
    id: 'spare',
    name: 'Spare',
    on: true,
    when: { kind: 'failed', what: 'deploy' },
    minutes: 0,
    only: [],
    channels: [],
    remindHours: 0,
  }
  const inTask = { connectionId, location: { kind: 'task', task: target.task } } as const
  const upload = { ...inTask, folder: '/tmp', files: [{ name: 'a', bytes: 1 }], replace: true }
  const startUpload = () =>
    client.files.upload(upload).then(
      ({ id }) => ({ id: id ?? 'none' }),
      () => ({ id: 'none' }),
    )
  const size = { cols: 80, rows: 24 }
  const terminal = { connectionId, target: { kind: 'task', id: target.task }, size } as const
  let opened: Promise<{ readonly id: string }> | undefined
  const onTerminal = async () => [
    { ...(await (opened ??= admin.terminals.open(terminal))), text: 'env\r', size },
  ]
  return {
    app: { info: [undefined], background: [undefined] },
    connections: {
      list: [undefined],
      get: [{ id: connectionId }, { id: app.sshId }],
      add: 'adminOnly',
      update: 'adminOnly',
      remove: 'adminOnly',
      test: [{ id: connectionId }, { id: app.sshId }],
      testWithProgress: 'adminOnly',
      connect: [{ id: connectionId }],
      connectAll: [undefined],
      disconnect: [{ id: app.sshId }],
      provideSecret: [{ id: app.sshId, secret: app.markers.get('SSH password') ?? '' }],
      answer: [{ id: app.sshId, askId: 'none', answers: null }],
      trustHostKey: 'adminOnly',
      found: 'adminOnly',
      configuredUsers: 'adminOnly',
      jumpHosts: 'adminOnly',
      keyFiles: 'adminOnly',
      openDemo: 'adminOnly',
      watch: [undefined],
    },
    cluster: {
      info: [target],
      health: [target],
      singlePoints: [target],
      statistics: [target],
      watch: [target],
      networks: [target],
      events: [target],
      watchEvents: [target],
    },
    exposure: {
      review: [target],
      check: [target],
      dismiss: async () => [
        { connectionId, finding: first((await admin.exposure.review(target)).findings).id },
      ],
      restore: async () => [
        { connectionId, finding: first((await admin.exposure.review(target)).findings).id },
      ],
    },
    nodes: {
      list: [target],
      ufwCommand: [target],
      get: [target],
      inspect: [target],
      tasks: [target],
      failure: [target],
      machine: [target],
      disk: [target],
      network: [target],
      watchNetwork: [target],
      testNetwork: [target],
      setNetworkInterval: [{ connectionId, minutes: 0 }],
      watchLinks: [target],
      testLink: [target],
      answerLink: [{ ...target, askId: 'none', answers: null }],
      setLink: 'adminOnly',
      setLogin: 'adminOnly',
      clearLink: 'adminOnly',
    },
    nodeUpdates: { list: [target], get: [target], check: [target] },
    services: {
      list: [target],
      variables: [target],
      get: [target],
      inspect: [target, { connectionId, service: 'forged' }],
      tasks: [target],
      watchTasks: [target],
    },
    tasks: {
      inspect: [target, { ...target, of: 'container' }],
      addresses: [target],
      processes: [target],
    },
    files: {
      list: [{ ...inTask, path: '/' }],
      read: [{ ...inTask, path: '/etc/hostname' }],
      warning: [{ ...inTask, path: '/' }],
      save: async () => {
        const file = { ...inTask, path: '/etc/hostname' }
        const content = await client.files.read(file).catch(() => null)
        return [{ ...file, text: '', version: content?.kind === 'text' ? content.version : '' }]
      },
      createFolder: [{ ...inTask, folder: '/tmp', name: 'new' }],
      rename: [{ ...inTask, path: '/tmp/new', name: 'old' }],
      remove: [{ ...inTask, path: '/tmp/old' }],
      download: [{ ...inTask, path: '/etc/hostname' }],
      upload: [upload],
      uploadPiece: async () => [{ ...(await startUpload()), base64: 'YQ==' }],
      uploadEnd: async () => {
        const { id } = await startUpload()
        await client.files.uploadPiece({ id, base64: 'YQ==' }).catch(() => {})
        return [{ id }]
      },
      uploadCancel: async () => [await startUpload()],
    },
    stacks: {
      list: [target],
      get: [target],
      check: withVariables,
      listUploadNeeds: withVariables.map((input) => ({ ...input, untracked: [{ path: '.env', size: 1 }] })),
      adapt: withVariables.map((input) => ({ ...target, ...input })),
      editService: [
        {
          source: { ...app.plainSource, variablesOf: revision },
          stack: 'shop',
          service: 'shop_web',
          edit: { kind: 'setLabel', label: 'traefik.enable', value: 'true' },
        },
      ],
      plan: [...withVariables, { ...target, source: readsHostFolder }],
      planStorage: [{ connectionId, form: { service: 'shop_web', changes: [] } }],
      planRevision: [{ ...target, revision }],
      compare: async () => [
        { ...target, left: revision, right: first(await admin.stacks.revisions(target)).id },
      ],
      drift: [target],
      written: withVariables,
      newCommits: [target],
      newTemplate: [target],
      newestFiles: [target, ...locations.map((from) => ({ ...target, from }))],
      removed: [target],
      revisions: [target],
      watchRevisions: [target],
      historySettings: [target],
      revision: [{ ...target, revision }],
      export: [
        { connectionId, stack, copy: { name: 'copy', isOtherCluster: false } },
        { connectionId, stack },
        { connectionId, service },
        { connectionId, service: 'forged' },
      ],
      readFolder: 'adminOnly',
      readGit: locations,
    },
    drafts: {
      list: [{ connectionId }],
      get: drafts,
      save: drafts.map((id) => ({ ...id, text: '{}', operation: null })),
      remove: drafts,
    },
    templates: {
      list: [undefined],
      addCatalogue: 'adminOnly',
      refreshCatalogue: 'adminOnly',
      removeCatalogue: 'adminOnly',
      files: [
        { ...target, id: 'vaultwarden', answers },
        { ...target, catalogue: hostFolder, id: 'compose', answers },
      ],
      firstVisit: [target],
    },
    builds: {
      hold: [
        { origin: { kind: 'folder', path: hostFolder } },
        ...locations.map((each) => ({ origin: { kind: 'git' as const, ...each } })),
      ],
      forget: [{ id: 'none' }],
    },
    apps: {
      list: [target],
      commits: [onApp, { ...onApp, connectionId: app.appsId }],
      lookUp: [onApp, { ...onApp, connectionId: app.appsId }],
      offers: [onApp, { ...onApp, connectionId: app.appsId }],
      builds: [onApp, { ...onApp, connectionId: app.appsId }],
      buildLog: [{ connectionId, build: 1 }],
      errors: [onApp],
      ask: [onApp],
      dns: [{ connectionId, domain: 'shop.example' }],
      saveLogin: [{ url: 'https://git.example', username: 'mia', token: 'spare' }],
      logins: [undefined],
      forgetLogin: [{ server: 'https://git.example' }],
      refs: locations,
      look: locations,
      plan: [target],
    },
    sites: {
      list: [target],
      uptime: [target],
      outages: [{ ...target, site: 'shop.example.test' }],
      check: [{ ...target, stack: 'shop' }],
      settings: [target],
      configure: async () => [{ connectionId, ...(await admin.sites.settings(target)) }],
    },
    previews: {
      offers: [onApp, { ...onApp, connectionId: app.appsId }],
      report: [onApp, { ...onApp, connectionId: app.appsId }],
      shares: [onApp],
    },
    webhooks: {
      get: [target],
      secret: [target],
      renew: [{ connectionId: app.otherId }],
      turnOff: [{ connectionId: app.otherId }],
      setAddress: [{ connectionId, address: app.origin }],
    },
    standalone: {
      compose: [target],
      projects: [target],
      nodeProjects: [target],
      readProject: [{ connectionId, nodeId: target.node, name: 'shop' }],
      ps: [{ ...target, project: 'shop' }],
      hold: [{ source: readsHostFolder }, { source: app.plainSource, folder: hostFolder }],
      unset: [{ ...target, project: 'shop' }],
    },
    secrets: {
      list: [target],
      get: [
        { connectionId, secret: 'shop_key' },
        { connectionId, secret: 'spare' },
      ],
      findCertificate: [{ connectionId, service: 'shop_web', fingerprint: 'AB' }],
      watch: [target],
    },
    configs: {
      list: [target],
      get: [{ connectionId, config: 'shop_page' }],
      watch: [target],
      read: [{ connectionId, config: 'shop_page' }],
    },
    networks: {
      local: [{ connectionId, nodeId: target.node }],
      get: [{ connectionId, network: `${stack}_default` }],
    },
    registries: {
      list: [undefined],
      logIn: [
        {
          connectionId,
          server: 'registry.example.com',
          username: 'ada',
          password: app.markers.get('registry') ?? '',
        },
      ],
      test: [{ connectionId, server: 'registry.example.com' }],
      logOut: async () => {
        await admin.alwaysOn.takeRegistryLogin({
          server: 'spare.example',
          username: 'mia',
          secret: { password: 'spare' },
        })
        return [{ server: 'spare.example' }]
      },
    },
    logs: {
      read: [{ connectionId, target: subject }],
      search: [{ connectionId, target: subject, holds: ['e'], matchCase: false }],
    },
    metrics: { watch: [target], now: [target], history: [{ connectionId, subject, range: '1h' }] },
    actions: {
      preview: [{ connectionId, action: scale }],
      run: [{ connectionId, action: scale }],
      detach: [{ operationId: app.operationId }],
      clear: [{ operationIds: ['none'] }],
      get: [{ operationId: app.operationId }],
      watch: [undefined],
      audit: [target, {}],
    },
    problems: { watch: [target], mute: [{ ...target, ids: [], until: null }] },
    alerts: {
      watch: [target],
      history: [target],
      news: [undefined],
      rules: [undefined],
      preview: [{ connectionId, rule: alertRule }],
      saveRule: [alertRule],
      removeRule: [alertRule],
      addChannel: 'adminOnly',
      changeChannel: 'adminOnly',
      findTelegramChats: 'adminOnly',
      removeChannel: 'adminOnly',
      setQuietHours: 'adminOnly',
      testChannel: async () => (await admin.alerts.rules(undefined)).channels,
      mute: [{ ids: [1], until: null }],
    },
    automation: {
      watch: [target],
      get: async () => [await admin.automation.add(rule)],
      runs: [target],
      cronjobProposals: [{ connectionId, timeZone: 'UTC' }],
      readSchedule: [{ schedule: 'weekdays at 8', timeZone: 'UTC' }],
      previewLoad: [
        { ...target, when: { kind: 'load', figure: 'cpu', target: 50, min: 1, max: 2 }, range: 'day' },
      ],
      localReason: 'adminOnly',
      followMove: 'adminOnly',
      followLabels: [{ connectionId, on: false }],
      add: [rule],
      change: async () => [{ ...(await admin.automation.add(rule)), to: { name: 'Renamed' } }],
      remove: async () => [await admin.automation.add(rule)],
      run: async () => [{ ...(await admin.automation.add(rule)), waitSeconds: 60 }],
    },
    backups: {
      read: [target],
      newest: [target],
      definitions: [target],
      previewData: [{ connectionId, action: { kind: 'backup.create', sources: [], destination: 'disk' } }],
      previewRetention: [
        {
          connectionId,
          ruleId: 'none',
          nextAt: null,
          action: { kind: 'backup.create', sources: [], destination: 'disk' },
        },
      ],
      measureHostPath: [{ connectionId, node: 'demo-node1', path: hostFolder }],
      files: [{ connectionId, destination: 'disk', copy: 'none', path: '/' }],
      download: [{ connectionId, destination: 'disk', copy: 'none', path: '/file' }],
      acceptSize: [{ connectionId, dataId: 'none' }],
      destinations: [target, {}],
      saveDestination: 'adminOnly',
      removeDestination: 'adminOnly',
    },
    rebuild: { propose: 'adminOnly' },
    swarm: {
      standing: [target],
      addresses: [target],
      details: [target],
      joinToken: [{ connectionId, role: 'manager' }],
      unlockKey: [target],
      keepUnlockKey: [{ connectionId, keep: false }],
      hasKeptUnlockKey: [target],
      certificates: [target],
      recovery: [target],
      knownManagers: [target],
      backups: [target, {}],
      readBackup: 'adminOnly',
      removeBackup: 'adminOnly',
    },
    terminals: {
      watch: [undefined],
      open: [terminal],
      read: onTerminal,
      write: onTerminal,
      resize: onTerminal,
      restart: onTerminal,
      program: onTerminal,
      close: onTerminal,
    },
    forwards: {
      watch: [undefined],
      ports: [target],
      open: [{ ...target, port: 80 }],
      close: async () => [await admin.forwards.open({ ...target, port: 80 })],
    },
    volumes: {
      read: [target],
      failures: [target],
      mounted: [target],
      confirmLocal: [{ connectionId, pins: [{ service: 'shop_web', node: 'none' }] }],
      needsNoCopy: [{ ...target, options: { type: 'nfs', device: ':/data', o: 'addr=127.0.0.1' } }],
      exports: [{ connectionId, server: 'nas' }],
      image: [target],
      test: [{ connectionId, share, profile, image: IMAGE }],
      profiles: [{}],
      saveProfile: [{ id: profile, name: 'nas', share }],
      removeProfile: [{ id: 'none' }],
    },
    images: { read: [target], newer: [{ connectionId, images: [IMAGE] }] },
    setup: {
      list: [undefined],
      create: 'adminOnly',
      get: 'adminOnly',
      change: 'adminOnly',
      remove: 'adminOnly',
      watch: 'adminOnly',
      check: 'adminOnly',
      stopChecking: 'adminOnly',
      provideSecret: 'adminOnly',
      run: 'adminOnly',
      undo: 'adminOnly',
      unlockKey: 'adminOnly',
    },
    people: { list: [undefined], add: 'adminOnly', revoke: 'adminOnly' },
    alwaysOn: {
      status: [{}],
      get: 'adminOnly',
      attach: 'adminOnly',
      detach: 'adminOnly',
      planForget: 'adminOnly',
      forget: 'adminOnly',
      servers: 'adminOnly',
      planInstall: 'adminOnly',
      install: 'adminOnly',
      update: 'adminOnly',
      uninstall: 'adminOnly',
      progress: 'adminOnly',
      stop: 'adminOnly',
      open: 'adminOnly',
      plan: 'adminOnly',
      urlDigests: 'adminOnly',
      appLocalReason: 'adminOnly',
      takeBuildSecrets: 'adminOnly',
      takeRule: 'adminOnly',
      newestRevisions: 'adminOnly',
      takeRevisions: 'adminOnly',
      takeRegistryLogin: 'adminOnly',
    },
    heartbeat: { get: 'adminOnly', set: 'adminOnly', remove: 'adminOnly', test: 'adminOnly' },
  }
}
