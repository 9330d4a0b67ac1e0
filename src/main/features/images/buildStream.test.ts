import type { IncomingMessage, ServerResponse } from 'node:http'
import { inspect } from 'node:util'
import { afterEach, describe, expect, it } from 'vitest'
import { contextFromFiles } from './buildContext.ts'
import { fakeEngine, type FakeEngine, type FakeResponse } from '#testing/engine/fakeEngine.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { buildImage } from './buildImage.ts'
import { runBuild, pushImage } from './buildStream.ts'
import { findBaseImages } from './dockerfile.ts'
import { createLineSplitter, streamOutput } from '#core/actions/streamOutput.ts'

let fake: FakeEngine | null = null
afterEach(async () => {
  await fake?.close()
  fake = null
})
const { signal } = new AbortController()
const runPush = async (body: unknown, login: string | null = null, status = 200) => {
  const response: FakeResponse = { status, body }
  fake = await fakeEngine(() => response)
  const said: string[] = []
  const push = pushImage(
    fake.engine,
    'registry.lab:5000/shop/web:1',
    login,
    (line) => said.push(line),
    signal,
  )
  return { digest: await push, said }
}

describe('a push', () => {
  it('reads the digest from the status text with the containerd image store', async () => {
    const digest = `sha256:${'a'.repeat(64)}`
    expect(await runPush({ status: `1: digest: ${digest} size: 700` })).toMatchObject({ digest })
  })

  it('sends credentials to the image’s registry and returns the digest', async () => {
    const { digest } = await runPush({ aux: { Digest: 'sha256:abc', Tag: '1' } }, 'bG9naW4')
    expect(digest).toBe('sha256:abc')
    expect(fake?.requests[0]).toMatchObject({
      method: 'POST',
      path: '/images/registry.lab:5000/shop/web/push',
      registryAuth: 'bG9naW4',
    })
    expect(fake?.requests[0]?.query.get('tag')).toBe('1')
  })

  it.each([
    [
      'unauthorized: authentication required',
      'registry.refused',
      'No credentials were found for registry.lab:5000. Log in to the registry first.',
    ],
    [
      'Get "https://x/v2/authentication-api/": dial tcp: lookup x: no such host',
      'registry.unreachable',
      /^The build node must be able to reach/,
    ],
    ['disk full', 'engine.failed', /./],
  ])('reports "%s" as %s', async (error, code, hint) => {
    await expect(runPush({ errorDetail: { message: error }, error })).rejects.toMatchObject({
      code,
      hint: expect.stringMatching(hint),
    })
  })
})

it('reports a missing Dockerfile before sending anything', async () => {
  fake = await fakeEngine(() => undefined)
  const context = contextFromFiles([{ path: 'app/Dockerfile', text: 'FROM x', encoding: 'utf8' }])
  const tools = toolsWith({ context: () => context, logins: async () => null })
  const action = {
    kind: 'image.build',
    node: null,
    context: 'c',
    dockerfile: 'Dockerfile',
    args: {},
    secrets: {},
    image: 'a:1',
    push: false,
  } as const
  await expect(buildImage(fake.engine, action, tools, signal)).rejects.toMatchObject({
    field: 'dockerfile',
    hint: 'Choose one of these: app/Dockerfile.',
  })
  expect(fake.requests).toEqual([])
})

describe('a build', () => {
  const build = (secrets: Readonly<Record<string, string>> = {}, pullBases = async () => {}) => {
    if (fake === null) throw new Error('there is no engine')
    const context = contextFromFiles([{ path: 'Dockerfile', text: 'FROM x', encoding: 'utf8' }])
    const options = {
      context,
      dockerfile: 'Dockerfile',
      target: '',
      args: { NPM_TOKEN: 'abc123' },
      image: 'a:1',
      logins: new Map(),
      cacheKey: 'a',
    }
    return runBuild(fake.engine, { ...options, secrets, node: 'node1', pullBases }, () => {}, signal)
  }

  it('pulls base images and rejects secrets if Docker does not support BuildKit sessions', async () => {
    const done: string[] = []
    fake = await fakeEngine(({ path, query }) => {
      if (path !== '/build') return undefined
      done.push(`built with session ${query.get('session')}`)
      return { body: { id: 'moby.image.id', aux: { ID: 'sha256:abc' } } }
    })
    const pull = async () => void done.push('pulled')
    expect(await build({}, pull)).toBe('sha256:abc')
    expect(done).toEqual(['pulled', 'built with session null'])
    await expect(build({ token: 'x' }, pull)).rejects.toThrow('cannot receive build secrets')
  })

  it('names the build if the connection is lost', async () => {
    fake = await fakeEngine(() => undefined)
    fake.server
      .removeAllListeners('request')
      .on('request', (request: IncomingMessage, response: ServerResponse) => {
        if (request.url?.includes('/build') !== true) response.writeHead(404).end()
        else request.resume().on('end', () => response.write('{}\n', () => response.destroy()))
      })
    await expect(build()).rejects.toMatchObject({
      code: 'link.lost',
      message: 'The build: the connection to Docker was lost.',
    })
  })

  it.each([
    [200, { error: 'invalid stage abc123' }],
    [400, { message: 'invalid stage abc123' }],
    [500, { message: 'invalid stage abc123' }],
  ])('masks a secret argument in an error with status %i', async (status, body) => {
    fake = await fakeEngine(({ path }) => (path === '/build' ? { status, body } : undefined))
    const error = inspect(await build().catch((each: unknown) => each), { depth: null })
    expect(error).toContain('invalid stage ••••••')
    expect(error).not.toContain('abc123')
  })

  it.each([
    [
      'dial tcp: lookup r.test on 10.0.0.1:53: no such host',
      'node1 cannot resolve r.test.',
      /getent hosts r\.test$/,
    ],
    [
      'dial tcp 10.0.0.9:443: connect: connection refused',
      'node1 cannot reach r.test: connection refused.',
      /curl/,
    ],
    [
      'tls: failed to verify certificate: x509: certificate signed by unknown authority',
      'node1 does not trust r.test: certificate signed by unknown authority.',
      /certs\.d\/r\.test\/ca\.crt/,
    ],
  ])('names the node and the unreachable registry ("%s")', async (why, message, hint) => {
    const said = `failed to solve: r.test/a:1: failed to resolve source metadata for r.test/a:1: failed to do request: Head "https://r.test/v2/a/manifests/1": ${why}`
    fake = await fakeEngine(({ path }) =>
      path === '/build' ? { body: { errorDetail: { message: said }, error: said } } : undefined,
    )
    await expect(build()).rejects.toMatchObject({ message, hint: expect.stringMatching(hint) })
  })
})

describe('the images of a Dockerfile', () => {
  it.each([
    ['FROM nginx:1.27', {}, ['nginx:1.27']],
    [
      'ARG TAG=1\nFROM --platform=linux/amd64 r.lab/base:${TAG} AS build\nFROM build\nCOPY --from=r.lab/tools:2 /a /a',
      {},
      ['r.lab/base:1', 'r.lab/tools:2'],
    ],
    ['ARG TAG="1"\nFROM r.lab/base:$TAG', { TAG: '7' }, ['r.lab/base:7']],
    ['FROM scratch\nCOPY --from=0 / /\nRUN echo \\\n  FROM no', {}, []],
    ['# syntax=docker/dockerfile:1\nFROM a', {}, ['docker/dockerfile:1', 'a']],
    ['from Alpine as A\nfrom a', {}, ['Alpine']],
  ])('are found in %j', (text, args, images) => {
    expect(findBaseImages(text, args)).toEqual(images)
  })
})

describe('streamed output', () => {
  it('is split into lines, stripped of colors and flushed before a failure', async () => {
    const work = streamOutput(async (say) => {
      const lines = createLineSplitter(say)
      lines.write('\u001B[32mone\u001B[0m\ntw')
      lines.write('o\r\nthree\rfour')
      lines.end()
      throw new Error('broke')
    })
    const logged: string[] = []
    await expect(
      (async () => {
        for await (const { log } of work) logged.push(...(log ?? []))
      })(),
    ).rejects.toThrow('broke')
    expect(logged).toEqual(['one', 'two', 'three', 'four'])
  })
})
