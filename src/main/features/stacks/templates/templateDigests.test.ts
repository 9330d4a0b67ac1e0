import { expect, it } from 'vitest'
import { defineTemplate, type TemplateDefinition } from './defineTemplate.ts'
import { parsePortainerCatalog } from './portainer.ts'
import { digestOf, type Template } from './template.ts'
import { isNewer } from './upgradeTemplate.ts'

const isOutdated = (digest: string, template: Template) => isNewer(template, { digest, version: '' })

const builtIn = (changes: Partial<TemplateDefinition>) =>
  defineTemplate({
    id: 'web',
    name: 'Web',
    version: '',
    sentence: 'A site',
    category: 'Websites',
    memory: '',
    checkedAgainst: [],
    firstVisit: { access: 'none', note: '' },
    compose: 'services: {}',
    ...changes,
  })

const entry = { type: 1, title: 'Web', description: 'A site', image: 'nginx:1' }
function fromCatalog(changes: object): Template {
  const json = JSON.stringify({ version: '3', templates: [{ ...entry, ...changes }] })
  const [first] = parsePortainerCatalog(json, '/catalog', () => Promise.reject(new Error('Not a stack.')))
  if (first === undefined) throw new Error('The catalog is empty.')
  return first.template()
}

it('offers an update for new files, but not for a new description or category', () => {
  const { digest } = builtIn({})
  expect(isOutdated(digest, builtIn({ sentence: 'Other', category: 'Media' }))).toBe(false)
  const ask = { name: 'a', label: 'A' }
  expect(builtIn({ asks: [{ ...ask, minLength: 6 }] }).digest).toBe(builtIn({ asks: [ask] }).digest)
  expect(isOutdated(digest, builtIn({ compose: 'services: { a: {} }' }))).toBe(true)
})

it('treats Portainer templates the same way, and accepts the hash of earlier releases', () => {
  const { digest } = fromCatalog({})
  expect(isOutdated(digest, fromCatalog({ description: 'Other', categories: ['Media'] }))).toBe(false)
  expect(isOutdated(digest, fromCatalog({ image: 'nginx:2' }))).toBe(true)
  expect(isOutdated(digestOf(entry), fromCatalog({}))).toBe(false)
})

it.each([
  ['3.7.11', '3.7', true],
  ['6.59.0', '6', true],
  ['1.25.4', '28', true],
  ['3.7', '3.10', true],
  ['3.8.0', '3.7', false],
  ['3.70.1', '3.7', false],
  ['3.7.11', '3.7.1', false],
  ['3.13.7', '3.13.5', false],
])('a stack of version %s is offered version %s: %s', (deployed, version, isOffered) => {
  expect(isNewer(builtIn({ version }), { digest: '', version: deployed })).toBe(isOffered)
})
