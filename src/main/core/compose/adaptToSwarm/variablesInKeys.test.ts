import { expect, it } from 'vitest'
import { adapt, dataOf, stackOf, titles } from '#testing/compose/swarmAdaptationFixture.ts'

it.each([
  ['linux/arm64', 'services: { web: { image: a, platform: "VALUE" } }'],
  ['shop-web', 'services: { web: { image: a, container_name: "VALUE" } }'],
  ['bridge', 'services: { web: { image: a, networks: [a] } }\nnetworks: { a: { driver: "VALUE" } }'],
  ['volume', 'services: { web: { image: a, volumes: [{ type: "VALUE", target: /a }] } }'],
  ['bind', 'services: { web: { image: a, volumes: [{ type: "VALUE", source: ./html, target: /a }] } }'],
])('adapts a variable with the value %s like the value itself', (value, text) => {
  const adapted = adapt(text.replace('VALUE', () => `\${X:-${value}}`))
  const literal = adapt(text.replace('VALUE', value))
  expect(titles(adapted)).toEqual(titles(literal))
  expect(stackOf(adapted).services).toEqual(stackOf(literal).services)
})

it('keeps the variable in the alias that replaces a container name', () => {
  const adapted = adapt('services: { web: { image: a, container_name: "${APP:-shop}-web" } }')
  expect(dataOf(adapted).services.web.networks.default.aliases).toEqual(['${APP:-shop}-web'])
})
