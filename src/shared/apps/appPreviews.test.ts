import { expect, it } from 'vitest'
import { appName } from '../actions/apps.ts'
import { dataVariables, matchesAnyPattern, previewNames } from './appPreviews.ts'
import { databaseLabel } from '../databases/databaseStateLabels.ts'
import { domainName } from '../model/apps/proxy.ts'
import { sampleService } from '#testing/shared/samples.ts'

const mark = (branch: string, of = 'shop') => ({ of, branch, pullRequest: null, isFork: false })

it('names a preview after its branch or pull request, under the app’s domain', () => {
  expect(previewNames(mark('Feature/Gift_Cards'), 'shop.example', [])).toEqual({
    name: 'shop-preview-feature-gift-cards',
    domain: 'feature-gift-cards.shop.example',
  })
  const pullRequest = { number: 12, title: '', url: '' }
  expect(previewNames({ ...mark('fix'), pullRequest }, '', [])).toEqual({ name: 'shop-pr-12', domain: '' })
})

it('avoids the name and domain of another service', () => {
  const api = { name: 'api', labels: { 'traefik.http.routers.api.rule': 'Host(`api.shop.example`)' } }
  expect(previewNames(mark('api'), 'shop.example', [api]).domain).toMatch(/^api-[0-9a-f]{6}\.shop\.example$/)
  const similar = { name: 'shop-preview-a-b', labels: {} }
  expect(previewNames(mark('a/b'), '', [similar]).name).toMatch(/^shop-preview-a-b-[0-9a-f]{6}$/)
  expect(previewNames(mark('a-next'), '', []).name).not.toMatch(/-next$/)
})

it('gives every branch a unique, valid name and domain', () => {
  const long = 'renovate/'.padEnd(200, 'x-')
  const all = [`${long}a`, `${long}b`, '___', '__', '@', '1.2.x'].map((branch) =>
    previewNames(mark(branch, 'a'.repeat(23) + '_'.padEnd(30, 'b')), 'shop.example', []),
  )
  for (const { name, domain } of all) {
    expect(appName.safeParse(`${name}-before-1234567`).error).toBeUndefined()
    expect(domainName.safeParse(domain).error).toBeUndefined()
  }
  expect(new Set(all.map(({ name }) => name)).size).toBe(all.length)
})

it('matches patterns against the whole branch name', () => {
  const matching = (pattern: string) =>
    ['fix', 'fix/a', 'hotfix/a', 'fix/a/b', 'v1.x', 'v1-x'].filter((branch) =>
      matchesAnyPattern([pattern], branch),
    )
  expect(['fix', 'fix/*', '*/a', 'v*.x', 'fix*fix'].map(matching)).toEqual([
    ['fix'],
    ['fix/a', 'fix/a/b'],
    ['fix/a', 'hotfix/a'],
    ['v1.x'],
    [],
  ])
})

it('detects database variables by name or value', () => {
  const data = {
    DB_HOST: 'db',
    PGPASSWORD: 'x',
    CACHE: 'rediss://cache',
    DB_PASSWORD_FILE: '/run/secrets/db',
  }
  const others = { NODE_ENV: 'production', FEEDBACK: 'on', DATABASE_URL: 'sqlite:///data/shop.db' }
  expect(dataVariables('shop', { ...data, ...others }, [])).toEqual(Object.keys(data))
})

it('detects the variables of an attached database regardless of their prefix', () => {
  const labels = databaseLabel({
    engine: 'postgres',
    app: 'shop',
    prefix: 'ORDERS',
    passwordAs: 'variable',
    others: [],
  })
  const env = { ORDERS_PASSWORD: 'x', ORDERS_PER_PAGE: '20' }
  expect(dataVariables('shop', env, [sampleService({ labels })])).toEqual(['ORDERS_PASSWORD'])
})
