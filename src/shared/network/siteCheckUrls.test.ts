import { expect, test } from 'vitest'
import { proxyLabels } from './proxyService.ts'
import { proxySettings } from '../model/apps/proxy.ts'
import { findSiteTargets } from './siteCheckUrls.ts'

const ROUTER = 'traefik.http.routers.web'
const find = (labels: Record<string, string>) => findSiteTargets({ name: 'shop_web', labels })
const findUrls = (labels: Record<string, string>) => find(labels).map(({ url }) => url)

test.each([
  ['Host(`a.test`, `b.test`)', ['http://a.test', 'http://b.test']],
  ['(Host(`a.test`) || Host(`b.test`)) && PathPrefix(`/x`)', ['http://a.test/x', 'http://b.test/x']],
  ['Host(`a.test`) || (Host("b.test") && Path(`/x`))', ['http://a.test', 'http://b.test/x']],
  ['Host(`a.test`) && !PathPrefix(`/x`) && !(Path(`/y`) || Path(`/z`))', ['http://a.test']],
  ['HostRegexp(`.+`) || Host(`*.a.test`) || Host(`-h`)', []],
])('reads the rule %s', (rule, urls) => {
  expect(findUrls({ [`${ROUTER}.rule`]: rule })).toEqual(urls)
})

test('prefers HTTPS, and ignores a service that Traefik ignores', () => {
  const labels = {
    [`${ROUTER}.rule`]: 'Host(`a.test`)',
    [`${ROUTER}.entryPoints`]: 'websecure',
    [`${ROUTER}2.rule`]: 'Host(`a.test`)',
  }
  expect(findUrls(labels)).toEqual(['https://a.test'])
  expect(findUrls({ ...labels, 'traefik.enable': 'false' })).toEqual([])
})

test('applies the default rule of the Traefik that Swarmdeck set up', () => {
  const labels = proxyLabels(
    proxySettings.parse({ node: 'node1', email: 'ops@lab.test', domain: 'lab.test' }),
  )
  const service = { name: 'shop_web', labels: { 'traefik.enable': 'true' } }
  expect(findSiteTargets(service, { name: 'traefik', labels })).toMatchObject([
    { url: 'https://shop-web.lab.test' },
  ])
})

test('drops credentials from the check label, and keeps the query out of the URL', () => {
  expect(find({ 'swarmdeck.check': 'https://ada:se,cret@a.test/up?key=1#top,http://b.test:81/' })).toEqual([
    { url: 'https://a.test/up', query: '?key=1', router: null },
    { url: 'http://b.test:81', query: '', router: null },
  ])
})

test.each(['file:///page', 'javascript:void(0)', 'ada:secret@a.test', 'http://a;b/'])(
  'rejects %s without repeating it',
  (label) => {
    expect(find({ 'swarmdeck.check': label })).toEqual([{ url: '', query: '', router: null }])
  },
)
