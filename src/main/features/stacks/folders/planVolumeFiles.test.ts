import { describe, expect, test } from 'vitest'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import type { MountListing, PlanItem } from '#shared/model/swarm/stack.ts'
import type { FoundVolume, VolumesByNode } from '#core/actions/actionTools.ts'
import { digestFiles } from '#core/compose/adaptToSwarm/generatedNames.ts'
import type { MountSpec } from '#shared/services/dockerSpec.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { proposeDeploy } from '../plan/planServices.ts'
import { toProjectFolder } from './readProjectFolders.ts'
import * as volumeFiles from './planVolumeFiles.ts'

const { listNodesToFill } = volumeFiles
const loaded = {
  configs: {},
  read: { bySecrets: new Set(['site/key.pem']), byOthers: new Set<string>(), variables: new Set<string>() },
}
type Arguments = Parameters<typeof volumeFiles.planVolumeFiles>

function planVolumeFiles(
  ...[items, services, source, ...rest]: [
    Arguments[0],
    Arguments[1],
    Omit<Arguments[2], 'folders'>,
    Arguments[3],
    Arguments[4],
  ]
) {
  const folders = new Map([['site', toProjectFolder({ source, file: loaded }, 'site')]])
  const plan = volumeFiles.planVolumeFiles(items, services, { ...source, folders }, ...rest)
  const fills = plan.fills.map((fill) => ({
    ...fill,
    files: [...fill.files.manifest.keys()].map((path) => ({ path })),
  }))
  return { ...plan, fills }
}

const nodes = ['node1', 'node2'].map((hostname) => sampleNode({ id: `id-${hostname}`, hostname }))
const seen = new Map(nodes.map(({ id }) => [id, []]))
const item = (verb: PlanItem['verb']): PlanItem => ({
  kind: 'volume',
  name: 'shop_site',
  id: null,
  verb,
  restarts: false,
  tasks: 0,
  fields: [],
  fieldCount: 0,
  note: 'Made on node2 when its task starts',
})
const mount = {
  Type: 'volume',
  Source: 'shop_site',
  Target: '/site',
  VolumeOptions: { Labels: { 'swarmdeck.folder': 'site' } },
}
const web = {
  key: 'web',
  name: 'shop_web',
  spec: {
    TaskTemplate: {
      ContainerSpec: { Image: 'web:1', User: '1000:1001', Mounts: [mount] },
      Placement: { Constraints: ['node.hostname == node2'] },
    },
  },
  live: null,
  changes: true,
  image: 'web:1',
}
const file = (path: string) => ({ path, text: 'a', encoding: 'utf8' as const })
const files = [file('site/css/a.css'), file('sites.txt')]

test('copies a folder’s files into its new volume on the service’s node', () => {
  const { items, findings, fills } = planVolumeFiles(
    [item('create')],
    [web],
    { files, compose: [] },
    nodes,
    seen,
  )
  expect(fills).toMatchObject([
    {
      node: { hostname: 'node2' },
      volume: { name: 'shop_site', driver: 'local' },
      target: '/site',
      user: '1000:1001',
      files: [{ path: 'css/a.css' }],
    },
  ])
  expect(items[0]?.note).toMatch(/1 file will be copied from site/)
  expect(findings).toEqual([])
  expect(planVolumeFiles([item('leave')], [web], { files, compose: [] }, nodes, seen).fills).toEqual([])
})

test('refuses a volume whose first fill has not finished, and does not overwrite it', () => {
  const plan = (fillHelper?: string) => {
    const volume = { name: 'shop_site', stack: 'shop', options: {}, passwordMark: '', fillHelper }
    return planVolumeFiles(
      [item('leave')],
      [web],
      { files, compose: [] },
      nodes,
      new Map([['id-node2', [volume]]]),
    )
  }
  const { fills, findings } = plan('helper')
  expect([fills, findings]).toMatchObject([[], [{ severity: 'error', code: 'plan.volumeIncomplete' }]])
  expect(findings[0]?.hint).toContain('“docker rm helper && docker volume rm shop_site” on node2')
  expect(plan().findings).toEqual([])
})

test('repeats an interrupted first fill if nothing else mounts the volume, and the files are the same', () => {
  const plan = (found: Partial<FoundVolume>) => {
    const volume = {
      name: 'shop_site',
      stack: 'shop',
      options: {},
      passwordMark: '',
      fillHelper: 'helper',
      ...found,
    }
    const { fills, findings } = planVolumeFiles(
      [item('leave')],
      [web],
      { files, compose: [] },
      nodes,
      new Map([['id-node2', [volume]]]),
    )
    return [fills.length, ...findings.map(({ code }) => code)]
  }
  const folderDigest = toProjectFolder({ source: { files, compose: [] }, file: loaded }, 'site').digest
  expect(plan({ isOnlyFilled: true, folderDigest })).toEqual([1])
  expect(plan({ folderDigest })).toEqual([0, 'plan.volumeIncomplete'])
  expect(plan({ isOnlyFilled: true, folderDigest: '00000000' })).toEqual([0, 'plan.volumeIncomplete'])
})

test('warns if a volume will start without its files', () => {
  const messages = (...rest: [typeof files, typeof seen]) =>
    planVolumeFiles([item('create')], [web], { files: rest[0], compose: [] }, nodes, rest[1]).findings.map(
      ({ message }) => message,
    )
  expect(messages([], seen)).toEqual([
    'The volume shop_site will start empty: the stack’s files do not include the folder site.',
  ])
})

test('an unreachable node stops only a first fill that has files', () => {
  const plan = (verb: PlanItem['verb'], folder: typeof files) => {
    const { unfilled, findings } = planVolumeFiles([item(verb)], [web], project(folder), nodes, new Map())
    return [
      unfilled.get('shop_web')?.[0]?.hostnames,
      findings.map(({ severity, code }) => `${severity} ${code}`),
    ]
  }
  expect(plan('create', files)).toEqual([['node2'], []])
  expect(plan('create', [])).toEqual([undefined, ['note plan.volumeEmpty']])
  expect(plan('leave', files)).toEqual([undefined, ['warning plan.volumeUnchecked']])
  expect(plan('leave', [])).toEqual([undefined, []])
})

test('only the nodes of a new folder mount get a second try', () => {
  expect([listNodesToFill([web], [], nodes), listNodesToFill([web], [web], nodes)]).toEqual([
    ['id-node2'],
    [],
  ])
})

test('warns if a project’s folder has changed since it was copied', () => {
  const plan = (verb: PlanItem['verb'], folder: typeof files, volumes: VolumesByNode) =>
    planVolumeFiles([item(verb)], [web], project(folder), nodes, volumes)
  const folderDigest = plan('create', files, seen).fills[0]?.volume.labels['swarmdeck.folder-digest']
  const volume = { name: 'shop_site', stack: 'shop', options: {}, passwordMark: '' }
  const codes = (folder: typeof files, found: FoundVolume = { ...volume, folderDigest }) =>
    plan('leave', folder, new Map([['id-node2', [found]]])).findings.map(({ code }) => code)

  const changed = [...files, file('site/new.html')]
  expect(codes(changed)).toEqual(['plan.volumeStale'])
  expect([codes(files), codes([]), codes(changed, volume)]).toEqual([[], [], []])
  const startedEmpty = plan('create', [], seen).fills[0]?.volume.labels['swarmdeck.folder-digest']
  expect(codes(files, { ...volume, folderDigest: startedEmpty })).toEqual(['plan.volumeStale'])
})

const record = { path: 'compose.yml', text: 'x-swarmdeck: { origin: folder }', encoding: 'utf8' as const }
const project = (folder: typeof files, listing?: Partial<MountListing>) => ({
  files: [record, ...folder],
  compose: [record.path],
  ...(listing && {
    listings: { site: { tracked: [], untracked: [], skippedLinks: [], read: 'all' as const, ...listing } },
  }),
})

test('sends only the tracked files of a writable folder, and says so', () => {
  const plan = (tracked: string[]) =>
    planVolumeFiles(
      [item('create')],
      [web],
      project([...tracked, 'site/local.db'].map(file), { tracked, untracked: ['site/local.db'] }),
      nodes,
      seen,
    )
  expect(plan(['site/seed.txt']).fills).toMatchObject([{ files: [{ path: 'seed.txt' }] }])
  expect(plan(['site/.htaccess', 'site/key.pem']).fills).toMatchObject([{ files: [{ path: '.htaccess' }] }])
  expect(plan(['site/.gitkeep']).fills).toMatchObject([{ files: [] }])
  expect(plan(['site/cache/.gitignore']).fills).toMatchObject([{ files: [{ path: 'cache/.gitignore' }] }])
  expect(plan([]).findings).toMatchObject([{ message: expect.stringContaining('such as site/local.db') }])
})

test('changed files fail the deploy until the user chooses whether the volume gets updates', () => {
  const check = (fields: string, tracked: string[], filled: typeof files) => {
    const text = `x-swarmdeck: { origin: folder, translator: 3, ${fields} }`
    const source = project(tracked.map(file), { tracked })
    const volume = {
      name: 'shop_site',
      stack: 'shop',
      options: {},
      passwordMark: '',
      folderDigest: digestFiles(filled),
    }
    const files = [{ ...record, text }, ...source.files.slice(1)]
    return planVolumeFiles(
      [item('leave')],
      [web],
      { ...source, files },
      nodes,
      new Map([['id-node2', [volume]]]),
    ).findings
  }
  const undecided = 'undecidedFolders: [site]'
  expect(check(undecided, ['site/b.php'], [file('a.php')])).toMatchObject([
    {
      severity: 'error',
      code: 'plan.volumeStale',
      fixes: [
        { id: 'folders.site', way: 'update' },
        { id: 'folders.site', way: 'keep' },
      ],
    },
  ])
  expect(check('', ['site/b.php'], [file('a.php')])).toEqual([])
  // Version 0.4 wrote these labels for the same files.
  expect(check(undecided, ['site/a.php'], [file('a.php')])).toEqual([])
  expect(check(undecided, ['site/.htaccess'], [])).toEqual([])
})

test('blocks a migration whose changed files are in a volume that it shares', () => {
  const spec = {
    Labels: { 'swarmdeck.run-once': 'true' },
    Mode: { Replicated: {} },
    TaskTemplate: { ...web.spec.TaskTemplate, RestartPolicy: { Condition: 'none' } },
  }
  const volume = { name: 'shop_site', stack: 'shop', options: {}, passwordMark: '', folderDigest: 'old' }
  const check = (services: DesiredService[], path: string) =>
    planVolumeFiles(
      [item('leave')],
      services,
      project([file(path)]),
      nodes,
      new Map([['id-node2', [volume]]]),
    ).findings[0]?.severity
  const both = [web, { ...web, name: 'shop_migrate', spec }]
  expect(check(both, 'site/002.sql')).toBe('error')
  expect([check(both, 'site/a.css'), check([web], 'site/002.sql')]).toEqual(['warning', 'warning'])
})

describe('a read-only copy of a folder', () => {
  const name = `shop_site_${digestFiles(files.slice(0, 1))}`
  const copyMount = { ...mount, Source: name, ReadOnly: true }
  const filled = {
    name,
    stack: 'shop',
    options: {},
    passwordMark: '',
    folderDigest: digestFiles([file('css/a.css')]),
  }
  const serviceWith = (Mounts: MountSpec[], more = {}): DesiredService => ({
    ...web,
    spec: {
      Name: 'shop_web',
      ...more,
      TaskTemplate: { ContainerSpec: { Mounts }, RestartPolicy: { Condition: 'none' } },
    },
  })
  const starting = serviceWith([copyMount])
  const status = { running: 1, desired: 1, runs: null, paused: false }
  const running = {
    ...starting,
    changes: false,
    live: { ...starting, id: 'id', version: 1, stack: 'shop', labels: {}, status },
  }
  const onFirstNode = new Map([
    ['id-node1', [filled]],
    ['id-node2', []],
  ])
  function plan(services: DesiredService[], folder: typeof files, volumes: VolumesByNode, all = nodes) {
    const { fills, findings, unfilled } = planVolumeFiles(
      [{ ...item('leave'), name }],
      services,
      project(folder),
      all,
      volumes,
    )
    return {
      fills,
      nodes: fills.map(({ node }) => node.hostname),
      findings: [
        ...findings.map(({ severity, code }) => `${severity} ${code}`),
        ...[...unfilled.values()].flat().map(({ cause, hostnames }) => `${cause} ${hostnames.join()}`),
      ],
    }
  }

  test('is filled again until a service uses it, and then only on a node that lacks it', () => {
    expect(plan([starting], files, onFirstNode)).toMatchObject({ nodes: ['node1', 'node2'], findings: [] })
    expect(plan([running], files, onFirstNode)).toMatchObject({ nodes: ['node2'], findings: [] })
    expect(plan([starting], files, seen).fills[0]?.volume.labels).toMatchObject({
      'swarmdeck.folder-copy': 'true',
    })
  })

  test('gets the folders of the mounts inside it', () => {
    const nested = serviceWith([copyMount, { Type: 'volume', Source: 'uploads', Target: '/site/uploads' }])
    expect(plan([nested], files, seen).fills[0]?.mountPoints).toEqual(['uploads'])
  })

  test('blocks a rollback if no node has it', () => {
    expect(plan([starting], [], seen).findings).toEqual(['error plan.volumeEmpty'])
    expect(plan([starting], [], onFirstNode).findings).toEqual(['noFiles node2'])
    expect(plan([running], [], seen).findings).toEqual([])
  })

  test('blocks a migration that could start on an unreachable node', () => {
    const labels = { 'swarmdeck.run-once': 'true' }
    const migration = serviceWith([copyMount], { Labels: labels, Mode: { Replicated: {} } })
    const reachable = new Map([['id-node1', []]])
    expect(plan([migration], files, reachable).findings).toContain('error plan.volumeEmpty')
    expect(plan([migration], files, seen).findings).toEqual([])
  })

  const onlyFirst = new Map([['id-node1', [filled]]])
  const withTask = (service: DesiredService, more: object): DesiredService => ({
    ...service,
    spec: { ...service.spec, TaskTemplate: { ...service.spec.TaskTemplate, ...more } },
  })
  const pinned = withTask(starting, { Placement: { Constraints: ['node.hostname == node1'] } })

  test('must reach every node that gets the service', () => {
    expect(plan([starting], files, onlyFirst).findings).toEqual(['unreachable node2'])
    const unpinned = { ...starting, live: { ...running.live, spec: pinned.spec } }
    expect(plan([unpinned], files, onlyFirst).findings).toEqual(['unreachable node2'])
  })

  test('need not reach a node that the deploy does not write to', () => {
    const ContainerSpec = { Image: '127.0.0.1:47271/shop_build:0123456789ab', Mounts: [copyMount] }
    for (const service of [pinned, { ...running, changes: true }, withTask(starting, { ContainerSpec })])
      expect(plan([service], files, onlyFirst).findings).toEqual([])
    const withDownNode = nodes.map((node, index) =>
      index === 0 ? node : { ...node, state: 'down' as const },
    )
    expect(plan([starting], files, onlyFirst, withDownNode).findings).toEqual([])
    // A rollback has no files to write, and its copy was kept.
    expect(plan([starting], [], onlyFirst).findings).toEqual(['warning plan.volumeUnchecked'])
  })

  test.each([
    ['25.0.5', ['error plan.fileTooLarge']],
    ['26.1.5', []],
  ])('of a single file needs a subpath, on Docker %s: %j', (engineVersion, expected) => {
    const VolumeOptions = { ...mount.VolumeOptions, Subpath: 'site' }
    const all = nodes.map((node) => ({ ...node, engineVersion }))
    expect(plan([serviceWith([{ ...copyMount, VolumeOptions }])], files, seen, all).findings).toEqual(
      expected,
    )
  })

  test('cannot be mounted writable', () => {
    expect(plan([serviceWith([{ ...copyMount, ReadOnly: false }])], files, seen).findings).toEqual([
      'error plan.volumeIsCopy',
    ])
  })
})

test('the preflight refuses a volume that cannot be filled', async () => {
  const { unfilled } = planVolumeFiles([item('create')], [web], project(files), nodes, new Map())
  const proposal = proposeDeploy([{ ...web, unfilledVolumes: unfilled.get(web.name) }], [], [])
  const { problems } = await checkProposal(proposal)
  expect(problems.find(({ code }) => code === 'plan.volumeEmpty')?.harm).toMatchObject({ kind: 'outage' })
})

test.each([
  ['25.0.5', ['plan.subfolderUnsupported']],
  ['26.1.5', []],
])('a subfolder needs a subpath, also on a share, on Docker %s: %j', (engineVersion, expected) => {
  const Mounts = [
    { Type: 'volume', Source: 'shop_nas', Target: '/up', VolumeOptions: { Subpath: 'uploads' } },
  ]
  const text = 'x-swarmdeck: { origin: folder, sources: { web: { /up: site/uploads } } }'
  const { findings } = planVolumeFiles(
    [],
    [{ ...web, spec: { TaskTemplate: { ContainerSpec: { Mounts } } } }],
    { files: [{ ...file('compose.yaml'), text }], compose: ['compose.yaml'] },
    nodes.map((node) => ({ ...node, engineVersion })),
    seen,
  )
  expect(findings.map(({ code }) => code)).toEqual(expected)
})
