import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { stackSource } from '../model/swarm/stack.ts'
import { addConstraint, addConstraints } from './addConstraint.ts'

function add(...texts: string[]) {
  const files = texts.map((text, index) => ({ path: `${index}.yml`, text }))
  const source = stackSource.parse({ files, compose: files.map(({ path }) => path) })
  return addConstraint(source, 'a', 'node.id==1')?.files.map(({ text }) => text)
}

it('keeps comments, indentation and line endings', () => {
  const text = '# Notes\r\nservices:\r\n    a:\r\n        image:   x # why\r\n'
  const pin =
    '        deploy:\r\n            placement:\r\n                constraints:\r\n                    - node.id==1\r\n'
  expect(add(text)).toEqual([text + pin])
})

it('edits only the first file that defines the service', () => {
  const texts = ['services: {b: {}}', 'services: {a: {image: x}}', 'services: {a: {user: x}}']
  expect(add(...texts)?.map((text) => text.includes('node.id'))).toEqual([false, true, false])
})

const deploy = '{replicas: 1, labels: {n: "010"}, placement: {constraints: ["${RULE}"]}}'
it.each([
  ['an alias', `x-d: &d ${deploy}\nservices:\n  a:\n    deploy: *d\n  b:\n    deploy: *d\n`],
  ['a merge key', `x-s: &s\n  deploy: ${deploy}\nservices:\n  a:\n    <<: *s\n  b:\n    <<: *s\n`],
  ['a service that is an alias', `services:\n  b: &s\n    deploy: ${deploy}\n  a: *s\n`],
  ['an anchor on the service', 'services:\n  a: &s\n    image: x\n  b:\n    <<: *s\n'],
  ['an anchor on deploy', `services:\n  a:\n    deploy: &d ${deploy}\n  b:\n    deploy: *d\n`],
  [
    'a shared list',
    'services:\n  a: {deploy: {placement: {constraints: &c [x==y]}}}\n  b: {deploy: {placement: {constraints: *c}}}\n',
  ],
  ['an alias in braces', `x-d: &d ${deploy}\nservices: {a: {deploy: *d}, b: {deploy: *d}}\n`],
  ['an empty key', 'services:\n  a:\n    deploy:\n  b: {}\n'],
  ['spaces after a folded value', 'services:\n  a:\n    command: >\n      run\n          \n  b: {}\n'],
  ['kept blank lines', 'services:\r\n  a:\r\n    command: |+\r\n      run\r\n\r\n  b: {}\r\n'],
  ['JSON', '{"services": {"a": {"image": "x"}, "b": {}}}'],
])('changes no other service or setting with %s', (_, text) => {
  const before = parse(text, { merge: true }).services
  const after = parse(add(text)?.[0] ?? '', { merge: true }).services
  const old = before.a.deploy?.placement.constraints ?? []
  expect(after.a.deploy).toEqual({ ...before.a.deploy, placement: { constraints: [...old, 'node.id==1'] } })
  expect(after.b.deploy?.placement.constraints ?? []).toEqual(old)
  expect(after.a.command).toBe(before.a.command)

  const source = stackSource.parse({ files: [{ path: 'c.yml', text }], compose: ['c.yml'] })
  const both = addConstraints(
    source,
    new Map([
      ['a', 'node.id==1'],
      ['b', 'node.id==2'],
    ]),
  )
  const { a, b } = parse(both?.files[0]?.text ?? '', { merge: true }).services
  expect([a, b.deploy.placement.constraints]).toEqual([after.a, [...old, 'node.id==2']])
})

it('refuses an edit that would change another setting', () => {
  expect(
    add('services:\n  a: {deploy: {placement: {constraints: &c [x==y]}}, command: *c}\n'),
  ).toBeUndefined()
})
