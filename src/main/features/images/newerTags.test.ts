import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { NewerTag } from '#shared/model/containers/image.ts'
import type { RegistryAuthConfig } from '#core/images/credentials.ts'
import { findUpgradeTags, findNewestTagWithin } from '#core/images/newestVersion.ts'
import { findNewerTags, type NewerTagStore } from './newerTags.ts'
import { createRegistryReader, type RegistryReader } from './registryReader.ts'

const never = new AbortController().signal
const login: RegistryAuthConfig = { username: 'ada', password: 'p:w', serveraddress: 'registry.test' }

describe('the newest version', () => {
  it.each([
    ['7.7.1', ['7.7.7', '7.7', '8.0.0', '7.7.7-rc1', 'latest'], '7.7.7', 'patch'],
    ['v18.4', ['v18.6', '18.9', 'v18.6.1', 'v19.0'], 'v18.6', 'minor'],
    ['16.4-alpine', ['16.10-alpine', '16.11', '17.0-alpine3.20', '16.9-alpine3.19'], '16.10-alpine', 'minor'],
    ['2.9.10', ['2.9.9', '3.0.0', '4.1.0'], '4.1.0', 'major'],
    ['16', ['17', '18', '20240101'], '18', 'major'],
  ])('after %s of %j is %s', (tag, tags, found, step) => {
    expect(findUpgradeTags(tag, tags)[0]).toEqual({ tag: found, step })
  })

  it.each([
    ['7.7.1', 'patch', '7.7.7'],
    ['7.7.1', 'minor', '7.9.0'],
    ['8.0.0', 'minor', '8.0.0'],
    ['latest', 'patch', 'latest'],
  ] as const)('after %s within its %s is %s', (tag, step, found) => {
    expect(findNewestTagWithin(tag, ['7.7.0', '7.7.7', '7.7.3', '7.9.0', '9.0.0', 'latest'], step)).toBe(
      found,
    )
  })

  it('does not exist for the highest version or a non-version tag', () => {
    expect(findUpgradeTags('7.7.7', ['7.7.6', '7.7.7'])).toEqual([])
    for (const tag of ['latest', 'bookworm', '20240101', 'a81c7e0'])
      expect(findUpgradeTags(tag, ['1.0', '9.0'])).toEqual([])
  })

  it.each([
    ['pgvector/pgvector', '0.8.0-pg17', '0.8.1-pg13 0.8.1-pg17 0.8.1-pg18', '0.8.1-pg17'],
    ['timescale/timescaledb', '2.17.2-pg17', '2.17.3-pg14', '2.17.2-pg17'],
    [
      'library/wordpress',
      '6.8.1-php8.3-apache',
      '6.8.2-php8.1-apache 6.8.2-php8.3-apache',
      '6.8.2-php8.3-apache',
    ],
    ['library/postgres', '17.6-alpine3.22', '17.11-alpine3.21 17.10-alpine3.22', '17.10-alpine3.22'],
    ['library/postgres', '17.6-alpine3.22', '17.11-alpine3.22 17.11-alpine3.23', '17.11-alpine3.23'],
    ['library/postgres', '17.6', '17.11 18.1', '17.11'],
    ['library/postgres', '9.5', '9.6', '9.5'],
    ['library/nginx', '1.27', '1.28', '1.27'],
    ['linuxserver/sonarr', '4.0.14-ls290', '4.0.14-ls99 4.0.14-ls295', '4.0.14-ls295'],
    ['bitnami/redis', '7.4.1-debian-12-r4', '7.4.2-debian-12-r0 7.4.3-debian-13-r0', '7.4.2-debian-12-r0'],
    ['shop/web', '1.2.3-22.04', '1.2.4-22.04 1.2.5-24.04', '1.2.4-22.04'],
  ])('a patch of %s:%s among %s is %s', (path, tag, tags, found) => {
    expect(findNewestTagWithin(tag, tags.split(' '), 'patch', path)).toBe(found)
  })

  it('of PostGIS keeps both the PostgreSQL and PostGIS major versions', () => {
    const tags = ['16-3.5', '16-4.0', '17-3.5', '16-3.6-alpine']
    expect(findUpgradeTags('16-3.4', tags, 'postgis/postgis')).toEqual([{ tag: '16-3.5', step: 'minor' }])
    expect(findNewestTagWithin('16-3.4', tags, 'minor', 'postgis/postgis')).toBe('16-3.5')
  })

  it('is a date-based tag only if the current tag is date-based', () => {
    expect(findUpgradeTags('10.11.8', ['2021.12.16'])).toEqual([])
    expect(findUpgradeTags('2025.12.1', ['2026.1.0'])).toEqual([{ tag: '2026.1.0', step: 'major' }])
  })
})

describe('update checks', () => {
  let requests: string[]
  let logins: RegistryAuthConfig | null
  let now: number
  let stored: Map<string, Parameters<NewerTagStore['save']>[0]>
  beforeEach(() => {
    requests = []
    logins = null
    now = Date.parse('2026-01-01T06:00:00.000Z')
    stored = new Map()
  })
  const registry: RegistryReader = {
    tags: async ({ registry: host, path }, credentials) => {
      requests.push(`${host}/${path}`)
      if (host === 'private.test' && credentials === null)
        throw new AppError('registry.refused', 'private.test requires credentials.')
      return path === 'torrent' ? ['6.0.0', '14.3.9', '20.04.1'] : ['1.1', '1.2']
    },
    builtAt: async (_, tag) =>
      Date.parse({ '5.1.0': '2025-12-01', '6.0.0': '2025-11-01' }[tag] ?? '2021-01-01'),
    digest: async () => 'sha256:new',
  }
  const lookUp = async (...images: string[]): Promise<NewerTag[]> => {
    const store = {
      get: (image: string) => stored.get(image) ?? null,
      save: (found: Parameters<NewerTagStore['save']>[0]) => void stored.set(found.image, found),
    }
    const parts = { store, registry, login: async () => logins, now: () => now }
    let last: NewerTag[] = []
    for await (const each of findNewerTags(parts, images, never)) last = each
    return last.toSorted((a, b) => a.image.localeCompare(b.image))
  }

  it('list each repository once a day, and check only the digest of non-version tags', async () => {
    const all = ['shop.test/web:1.0', 'shop.test/web:1.1', 'shop.test/web:latest', 'shop.test/web@sha256:1']
    const found = await lookUp(...all)
    expect(found.map(({ image, tag, step, digest }) => [image, tag, step, digest])).toEqual([
      ['shop.test/web:1.0', '1.2', 'minor', 'sha256:new'],
      ['shop.test/web:1.1', '1.2', 'minor', 'sha256:new'],
      ['shop.test/web:latest', null, null, 'sha256:new'],
    ])
    now += 23 * 3_600_000
    expect(await lookUp(...all)).toEqual(found)
    expect(requests).toEqual(['shop.test/web'])
    now += 3_600_000
    await lookUp(...all)
    expect(requests).toHaveLength(2)
  })

  it('do not offer an old image with a high number as a new major version', async () => {
    const found = await lookUp('shop.test/torrent:5.1.0', 'shop.test/torrent:6.0.0')
    expect(found.map(({ tag }) => tag)).toEqual(['6.0.0', null])
  })

  it('report missing credentials, and retry as soon as they are added', async () => {
    const [refused] = await lookUp('private.test/api:1.0')
    expect(refused).toMatchObject({ tag: null, error: { code: 'registry.refused' } })
    await lookUp('private.test/api:1.0')
    expect(requests).toHaveLength(1)
    logins = login
    expect(await lookUp('private.test/api:1.0')).toMatchObject([{ tag: '1.2', error: null }])
    expect(requests).toHaveLength(2)
  })
})

it('retry a temporary registry failure after 10 minutes', async () => {
  let stored: Parameters<NewerTagStore['save']>[0] | null = null
  let now = Date.parse('2026-01-01T06:00:00.000Z')
  let isOnline = false
  const lookUp = async (): Promise<NewerTag | undefined> => {
    const registry: RegistryReader = {
      tags: async () => ['1.1'],
      builtAt: async () => null,
      digest: async () => {
        if (!isOnline) throw new AppError('registry.unreachable', 'shop.test did not respond.')
        return 'sha256:new'
      },
    }
    const store = { get: () => stored, save: (found: NonNullable<typeof stored>) => void (stored = found) }
    const parts = { store, registry, login: async () => null, now: () => now }
    let last: NewerTag[] = []
    for await (const each of findNewerTags(parts, ['shop.test/web:1.0'], never)) last = each
    return last[0]
  }
  expect((await lookUp())?.error).not.toBeNull()
  isOnline = true
  now += 9 * 60_000
  expect((await lookUp())?.error).not.toBeNull()
  now += 60_000
  expect(await lookUp()).toMatchObject({ tag: '1.1', error: null })
})

describe('the registry client', () => {
  interface Sent {
    readonly url: string
    readonly authorization: string | null
  }
  let sent: Sent[]
  afterEach(() => (sent = []))
  /** Fakes fetch, so no request leaves the test. */
  const readerWith = (respond: (url: URL, authorization: string | null) => Response) => {
    sent = []
    return createRegistryReader(async (input, init) => {
      const url = new URL(input instanceof Request ? input.url : input)
      const authorization = new Headers(init?.headers).get('authorization')
      sent.push({ url: url.href, authorization })
      return respond(url, authorization)
    })
  }
  const repository = { registry: 'registry.test', path: 'shop/web' }
  const challenge = (realm: string): Response =>
    new Response('', {
      status: 401,
      headers: { 'www-authenticate': `Bearer realm="${realm}",service="reg"` },
    })

  it('exchanges credentials for a token and follows pagination', async () => {
    const reader = readerWith((url, authorization) => {
      if (url.hostname === 'auth.test') return Response.json({ token: 'T' })
      if (authorization !== 'Bearer T') return challenge('https://auth.test/token')
      if (url.searchParams.has('last')) return Response.json({ tags: ['2.0'] })
      const link = '</v2/shop/web/tags/list?last=1.0>; rel="next"'
      return Response.json({ tags: ['1.0'] }, { headers: { link } })
    })
    expect(await reader.tags(repository, login, never)).toEqual(['1.0', '2.0'])
    expect(sent[1]).toEqual({
      url: 'https://auth.test/token?service=reg&scope=repository%3Ashop%2Fweb%3Apull',
      authorization: `Basic ${Buffer.from('ada:p:w').toString('base64')}`,
    })
  })

  const paged = (pages: number) =>
    readerWith((url, authorization) => {
      if (url.hostname === 'auth.test') return Response.json({ token: 'T' })
      if (authorization !== 'Bearer T') return challenge('https://auth.test/token')
      const page = Number(url.searchParams.get('last')) + 1
      const link = `</v2/shop/web/tags/list?last=${page}>; rel="next"`
      return Response.json({ tags: [`1.${page}`] }, { headers: page < pages ? { link } : {} })
    })

  it('reads a long tag list with one token', async () => {
    expect((await paged(40).tags(repository, null, never)).at(-1)).toBe('1.40')
    expect(sent.filter(({ url }) => url.includes('auth.test'))).toHaveLength(1)
  })

  it('throws instead of returning a partial tag list', async () => {
    await expect(paged(Infinity).tags(repository, null, never)).rejects.toMatchObject({
      code: 'registry.unreachable',
    })
  })

  it('reads the build date of a multi-platform image', async () => {
    const documents: Record<string, unknown> = {
      'manifests/1.0': { manifests: [{ digest: 'sha256:a' }] },
      'manifests/sha256:a': { config: { digest: 'sha256:b' } },
      'blobs/sha256:b': { created: '2021-12-16T10:00:00.123456789Z' },
    }
    const reader = readerWith(({ pathname }) =>
      Response.json(documents[pathname.replace('/v2/shop/web/', '')]),
    )
    expect(await reader.builtAt(repository, '1.0', null, never)).toBe(Date.parse('2021-12-16T10:00:00.123Z'))
  })

  it('authenticates with an identity token instead of a password', async () => {
    let form = ''
    const reader = createRegistryReader(async (input, init) => {
      const url = new URL(input instanceof Request ? input.url : input)
      if (url.hostname === 'auth.test') {
        form = `${init?.method} ${await new Response(init?.body ?? null).text()}`
        return Response.json({ access_token: 'T' })
      }
      return new Headers(init?.headers).get('authorization') === 'Bearer T'
        ? Response.json({ tags: ['1.0'] })
        : challenge('https://auth.test/token')
    })
    const token: RegistryAuthConfig = { identitytoken: 'I', serveraddress: 'registry.test' }
    expect(await reader.tags(repository, token, never)).toEqual(['1.0'])
    expect(form).toMatch(/^POST service=reg&scope=.*&grant_type=refresh_token&refresh_token=I&/)
  })

  it('never sends credentials over HTTP or contacts a loopback registry', async () => {
    const reader = readerWith(() => challenge('http://auth.test/token'))
    await expect(reader.tags(repository, login, never)).rejects.toMatchObject({
      code: 'registry.unreachable',
    })
    expect(sent.map(({ authorization }) => authorization)).toEqual([null])
    await expect(
      reader.tags({ ...repository, registry: 'localhost:5000' }, login, never),
    ).rejects.toMatchObject({
      code: 'registry.unreachable',
    })
    expect(sent).toHaveLength(1)
  })

  it.each([
    [429, 'registry.unreachable'],
    [503, 'registry.unreachable'],
    [401, 'registry.refused'],
  ])('reports status %i from the token server as %s', async (status, code) => {
    const reader = readerWith(({ host }) =>
      host === 'auth.test' ? new Response('', { status }) : challenge('https://auth.test/token'),
    )
    await expect(reader.tags(repository, login, never)).rejects.toMatchObject({ code })
  })

  it('distinguishes denied access from an unavailable registry', async () => {
    const refusing = readerWith(() => challenge('https://auth.test/token'))
    await expect(refusing.tags(repository, null, never)).rejects.toMatchObject({
      message: 'registry.test requires credentials.',
    })
    const broken = readerWith(() => new Response('', { status: 503 }))
    await expect(broken.digest(repository, '1.0', null, never)).rejects.toMatchObject({
      code: 'registry.unreachable',
    })
  })
})
