// Saves the cluster definition of a real swarm. Then reads it from a second Swarmdeck installation that has
// access only to the backup destination.
import { mkdtempSync, rmSync, statSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { assert, expect, onTestFinished, test } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { decodeDefinition, decodeFile } from '#testing/decodeClusterDefinition.ts'
import { dockerOn, formatOperation, labApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { READER_IMAGE } from '#core/containers/readSecretValues.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const UNPUSHED = 'registry.lab:5000/unpushed:1'
const destination = 'vault'
const passphrase = 'open sesame'

const SETUP = String.raw`
docker pull -q ${IMAGE}; docker tag ${IMAGE} ${READER_IMAGE}
id=$(docker create ${IMAGE}); docker commit $id ${UNPUSHED}; docker rm $id
printf '\000\377key\n' | docker secret create binary -
printf never-mounted | docker secret create unused -
printf hello | docker config create motd -
docker node update --label-add disk=ssd node1
docker volume create -o type=cifs -o device=//127.0.0.1/team -o o=username=ana,password=share-password team
docker service create -q --name cli_web --label com.docker.stack.namespace=cli --no-resolve-image --network host \
  --constraint node.labels.disk==ssd --secret source=binary,target=/etc/key --config motd \
  --stop-grace-period 100ms --mount source=pages,target=/www ${UNPUSHED}`

const CLEANUP = `docker stack rm cli site; docker secret rm binary unused; docker config rm motd; docker volume rm team
docker node update --label-rm disk node1; docker rmi ${READER_IMAGE}`

async function open(path: string) {
  const lab = await labApp()
  onTestFinished(async () => void (await lab.close()))
  const client = localClient(contract, lab.app.handlers, lab.context.caller)
  await client.backups.saveDestination({
    name: destination,
    place: { kind: 'folder', path },
    passphrase,
    isNew: true,
  })
  const succeed = async (action: ActionInput) => {
    const operation = await lab.runToEnd(action, 240_000)
    expect(operation.state, formatOperation(operation)).toBe('converged')
    return operation.detail
  }
  return { lab, client, succeed, list: () => client.backups.definitions({ connectionId: lab.connectionId }) }
}

test.skipIf(!hasLab)('a full backup holds everything for a rebuild', { timeout: 900_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-definitions-'))
  onTestFinished(() => {
    tryOn(1, 'sh', '-c', CLEANUP)
    rmSync(folder, { recursive: true })
  })
  labScript('exec', 'node1', 'sh', '-ec', SETUP)
  const { lab, client, succeed, list } = await open(folder)
  const { connectionId } = lab
  const text = `services:\n  web:\n    image: ${IMAGE}\n    environment:\n      TOKEN: $TOKEN\n`
  const source = { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'], env: { TOKEN: 'abc' } }
  const plan = await client.stacks.plan({
    connectionId,
    stack: 'site',
    prune: false,
    resolveImage: 'always',
    source,
  })
  await succeed({ kind: 'stack.deploy', stack: 'site', plan: plan.id })
  const credentials = {
    server: 'registry.lab:5000',
    username: 'ana',
    secret: { password: 'registry-password' },
  }
  await client.alwaysOn.takeRegistryLogin(credentials)
  await client.automation.add({
    connectionId,
    name: 'Restart',
    on: false,
    when: { kind: 'alert', rule: 'disk' },
    actions: [{ kind: 'service.restart', service: 'site_web' }],
  })

  const backup = {
    kind: 'backup.create' as const,
    sources: [],
    destination,
    secretValues: true,
    images: true,
  }
  await succeed({ ...backup, meanwhile: 'stop' })
  const definition = await decodeDefinition(join(folder, (await list())[0]?.path ?? ''), passphrase)
  expect(Object.fromEntries(definition.secrets.map(({ name, value }) => [name, atob(value ?? '')]))).toEqual({
    binary: '\0\xFFkey\n',
    unused: 'never-mounted',
  })
  expect(definition).toMatchObject({
    configs: [{ name: 'motd', spec: { Data: btoa('hello') } }],
    stacks: [
      { name: 'cli', revisions: [] },
      { revisions: [{ variables: source.env, document: { source: { files: [{ text }] } } }] },
    ],
    rules: [{ name: 'Restart' }],
    registries: [credentials],
    data: [{ dataId: 'volume:pages@node1', services: ['cli_web'], backup: expect.any(String) }],
    images: [{ image: UNPUSHED }],
    gaps: [{ kind: 'files', name: 'cli', severity: 'note' }],
  })
  expect(definition.services.find(({ name }) => name === 'cli_web')?.spec).toMatchObject({
    Mode: { Replicated: { Replicas: 1 } },
    TaskTemplate: { Placement: { Constraints: ['node.labels.disk==ssd'] } },
  })
  expect(definition.nodes.find(({ hostname }) => hostname === 'node1')?.labels).toMatchObject({ disk: 'ssd' })
  expect(definition.networks.map(({ name }) => name).sort()).toEqual(['host', 'ingress', 'site_default'])
  expect(definition.volumes.find(({ name }) => name === 'team')?.options['o']).toContain('share-password')
  expect(dockerOn(1, 'service', 'ls')).not.toContain('swarmdeck-backup')
  expect(['never-mounted', btoa('never-mounted')].some((each) => lab.hasRecorded(each))).toBe(false)
  const archive = definition.images[0]?.archive
  assert(archive)
  const imageFile = join(folder, archive.path)
  expect((await decodeFile(imageFile, passphrase)).includes(archive.imageId.replace('sha256:', ''))).toBe(
    true,
  )

  // The next backup must reuse the image archive. Deleting the first definition must not delete that archive.
  const { mtimeMs } = statSync(imageFile)
  await succeed({ ...backup, keep: { copies: 1 } })
  expect(statSync(imageFile).mtimeMs).toBe(mtimeMs)

  const fresh = await open(folder)
  const found = await fresh.list()
  expect(found).toMatchObject([{ stacks: ['cli', 'site'], missingCount: 0, lostCount: 0 }])
  const check = {
    kind: 'backup.testDefinition',
    destination,
    path: found[0]?.path ?? '',
    name: 'lab',
  } as const
  expect(await fresh.succeed(check)).toBe('lab can be rebuilt from this backup')
  truncateSync(imageFile, archive.storedBytes - 100)
  expect((await fresh.lab.runToEnd(check)).error?.message).toContain('The image of cli_web is damaged')
})
