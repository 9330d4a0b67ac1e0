// Conversion edge cases: CPU values, image references and reporting several errors at once.
import { describe, expect, it } from 'vitest'
import type { ComposeFile, ComposeService } from '../composeFile.ts'
import { convertProblems, stackRequests } from '../buildDeployRequests.ts'
import { textSource } from '#testing/compose/corpus/corpusSource.ts'
import { loadStack } from '../loadStack.ts'
import { parseNanoCpus } from './deploySettings.ts'
import { usedObjects, withObjectIds } from './secretsAndConfigs.ts'
import { imageProblem } from './service.ts'

const file = (service: Partial<ComposeService>, rest: Partial<ComposeFile> = {}): ComposeFile => ({
  version: '3.8',
  services: [{ name: 'web', image: 'app:1', ignored: [], ...service }],
  networks: {},
  volumes: {},
  secrets: {},
  configs: {},
  read: { bySecrets: new Set(), byOthers: new Set(), variables: new Set() },
  ...rest,
})

describe('CPU values', () => {
  it.each([
    ['0.5', 500_000_000],
    ['2', 2_000_000_000],
    ['.125', 125_000_000],
    ['0.000000001', 1],
    ['', 0],
  ])('converts %s to nano CPUs', (text, nano) => {
    expect(parseNanoCpus(text)).toBe(nano)
  })

  it.each(['many', '1/4', '1..2', '0x10', '-'])('rejects %s as not a number', (text) => {
    expect(parseNanoCpus(text)).toBe('is not a number.')
  })

  it('rejects more precision than Docker supports', () => {
    expect(parseNanoCpus('0.0000000001')).toBe('has more than 9 decimal places.')
  })
})

describe('value normalization', () => {
  const sent = (service: Partial<ComposeService>) =>
    stackRequests(file(service), 'shop', '1.51').services[0]?.spec

  it.each([
    [0.333333333, 0.33333334],
    [0.1, 0.1],
    [0.123456789, 0.12345679],
    [0, 0],
  ])('rounds the ratio %d to float32, as the CLI does', (given, ratio) => {
    const spec = sent({ deploy: { update_config: { max_failure_ratio: given } } })
    expect(spec).toMatchObject({ UpdateConfig: { MaxFailureRatio: ratio } })
  })

  it('lowercases the endpoint mode', () => {
    expect(sent({ deploy: { endpoint_mode: 'DNSRR' } })).toMatchObject({ EndpointSpec: { Mode: 'dnsrr' } })
  })

  it('removes brackets from IPv6 addresses in extra_hosts', () => {
    expect(sent({ extra_hosts: ['h:[::1]', 'i:::1'] })).toMatchObject({
      TaskTemplate: { ContainerSpec: { Hosts: ['::1 h', '::1 i'] } },
    })
  })

  it('splits extra_hosts at the first colon after replacing the equals sign', () => {
    expect(sent({ extra_hosts: ['h=::1', 'i:b=c'] })).toMatchObject({
      TaskTemplate: { ContainerSpec: { Hosts: ['::1 h', 'b:c i'] } },
    })
  })

  it('wraps a negative restart count to the maximum', () => {
    const { TaskTemplate } = JSON.parse(JSON.stringify(sent({ restart: 'on-failure:-1' })))
    expect(TaskTemplate.RestartPolicy.MaxAttempts).toBeGreaterThan(2 ** 63)
    expect(TaskTemplate.RestartPolicy.MaxAttempts).toBeLessThan(2 ** 64)
  })
})

describe('image references', () => {
  it.each([
    'nginx',
    'nginx:1.25-alpine',
    'docker.io/library/busybox',
    'registry.lab:5000/team/app:1',
    'localhost:5000/app',
    '[::1]:5000/app',
    'a__b/c---d:X',
    'my_registry.lan/app',
    `app@sha256:${'0'.repeat(64)}`,
    `app:1@sha256:${'0'.repeat(64)}`,
  ])('accepts %s', (image) => {
    expect(imageProblem(image)).toBeNull()
  })

  it.each([
    ['', 'it is empty.'],
    ['APP', 'its name contains uppercase letters.'],
    ['app:', 'the tag is empty.'],
    ['app:one two', 'one two is not a valid tag.'],
    ['app@sha256:12', 'the digest after the @ is not valid.'],
    [`app@md5:${'0'.repeat(32)}`, 'the digest after the @ is not valid.'],
    ['app//x', 'app//x is not a valid image name.'],
    ['-bad-.host/app', '-bad-.host is not a valid registry name.'],
    ['app:1 ', 'it starts or ends with whitespace.'],
    [' app:1', 'it starts or ends with whitespace.'],
  ])('rejects %s', (image, reason) => {
    expect(imageProblem(image)).toBe(reason)
  })
})

describe('a file that cannot be converted', () => {
  const bad = file({
    networks: { front: null },
    secrets: [{ source: 'key' }],
    volumes: [{ type: 'volume', source: 'data', target: '/data' }],
    deploy: { mode: 'global', replicas: 2 },
  })

  it('reports every error with its path, unlike the CLI, which stops at the first', () => {
    expect(convertProblems(bad).map(({ path }) => path)).toEqual([
      'services.web.volumes[0]',
      'services.web.secrets',
      'services.web.networks.front',
      'services.web.deploy.replicas',
    ])
  })

  it('rejects two secrets with the same target', () => {
    const two = file(
      { secrets: [{ source: 'a' }, { source: 'b', target: 'a' }] },
      { secrets: { a: { external: true }, b: { external: true } } },
    )
    expect(convertProblems(two)).toEqual([
      {
        path: 'services.web.secrets[1]',
        at: ['services', 'web', 'secrets', 1],
        message: 'The service web has two secrets with the same target (a): a and b.',
        hint: 'Change one of the targets, or remove one of the entries.',
      },
    ])
  })

  it('throws the first error', () => {
    expect(() => stackRequests(bad, 'shop', '1.51')).toThrow(
      'The mount on /data of web uses the volume data, which the file does not declare.',
    )
  })
})

describe('the ids of secrets and configs', () => {
  it('are looked up by name and filled in, including in a credential spec', () => {
    const { services } = stackRequests(
      file(
        { configs: [{ source: 'site' }], secrets: [{ source: 'key' }], credential_spec: { config: 'spec' } },
        { configs: { site: {}, spec: {} }, secrets: { key: { external: true } } },
      ),
      'shop',
      '1.51',
    )
    const [web] = services
    expect(usedObjects(web!.spec)).toEqual({ secrets: ['key'], configs: ['shop_site', 'shop_spec'] })
    const filled = withObjectIds(web!.spec, {
      secrets: { key: 'k1' },
      configs: { shop_site: 'c1', shop_spec: 'c2' },
    })
    expect(filled).toMatchObject({
      TaskTemplate: {
        ContainerSpec: {
          Secrets: [{ SecretID: 'k1', SecretName: 'key' }],
          Configs: [
            { ConfigID: 'c1', ConfigName: 'shop_site' },
            { ConfigID: 'c2', Runtime: {} },
          ],
          Privileges: { CredentialSpec: { Config: 'c2' } },
        },
      },
    })
  })
})

describe('a conversion error', () => {
  it('is reported with the file’s other problems and has a position', () => {
    const text = 'services:\n  web.1:\n    image: app:1\n    deploy:\n      mode: sometimes\n'
    const { problems } = loadStack(textSource({ 'stack.yml': text }, 'stack.yml'))
    expect(problems).toContainEqual({
      severity: 'error',
      code: 'compose.convert',
      path: 'services.web.1.deploy.mode',
      message: 'The service web.1 has an unknown mode: sometimes.',
      hint: 'Use replicated, global, replicated-job or global-job.',
      place: expect.objectContaining({ file: 'stack.yml', line: 5 }),
    })
  })
})
