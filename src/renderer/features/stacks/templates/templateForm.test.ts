import { expect, it } from 'vitest'
import type { TemplateEntry } from '#shared/model/apps/template.ts'
import { node, service } from '#testing/renderer/apiFixtures.ts'
import { findDataNodes } from '../../storage/findDataNodes.ts'
import { validateTemplateForm, createDefaultForm } from './templateForm.ts'

const git: TemplateEntry = {
  catalogue: '',
  id: 'git',
  name: 'Git',
  sentence: '',
  category: 'Development',
  version: '1',
  memory: '',
  site: { port: 3000, domain: 'optional' },
  place: 'any',
  fields: [
    { name: 'SSH', label: 'SSH', description: '', of: 'port', value: '3000', choices: [], required: true },
    {
      name: 'pw',
      label: 'Password',
      description: '',
      of: 'password',
      value: '',
      choices: [],
      required: true,
    },
  ],
  firstVisit: { access: 'login', note: 'Log in.' },
  creates: null,
}
const port = (published: number) => ({ published, target: 80, protocol: 'tcp', mode: 'ingress' }) as const
const target = {
  nodes: [
    node({ id: 'a', hostname: 'node1', role: 'manager' }),
    node({ id: 'b', hostname: 'node2' }),
    node({ id: 'c', hostname: 'node3', availability: 'drain' }),
  ],
  freeDisk: new Map([
    ['a', 10],
    ['b', 20],
    ['c', 30],
  ]),
  services: [service({ stack: 'git', ports: [port(3000), port(3001)] })],
}

it('defaults to an unused name, free ports, the node with the most disk space and a random password', () => {
  const form = createDefaultForm(git, target)
  expect(form).toMatchObject({ stack: 'git-2', node: 'node2', port: 3002, values: { SSH: '3003' } })
  expect(form.values['pw']).toMatch(/^[A-Za-z0-9]{20}$/)
  expect(createDefaultForm(git, target).values['pw']).not.toBe(form.values['pw'])
  expect(validateTemplateForm(git, form, target)).toEqual({})
})

it('offers only managers for a template that needs the Docker API', () => {
  expect(findDataNodes('manager', target).map(({ hostname }) => hostname)).toEqual(['node1'])
})

it('reports errors by field, and does not require a port if a domain is set', () => {
  const form = { ...createDefaultForm(git, target), stack: 'git', port: 3000, node: '' }
  const wrong = { ...form, values: { SSH: '70000', pw: '' } }
  expect(Object.keys(validateTemplateForm(git, wrong, target)).sort()).toEqual([
    'SSH',
    'node',
    'port',
    'pw',
    'stack',
  ])
  expect(validateTemplateForm(git, { ...form, domain: 'git.example.com' }, target)).not.toHaveProperty('port')
})

it('reports a password that is too short at its field', () => {
  const template = { ...git, fields: git.fields.slice(1).map((field) => ({ ...field, minLength: 6 })) }
  const check = (pw: string) =>
    validateTemplateForm(template, { ...createDefaultForm(template, target), values: { pw } }, target)
  expect(check('abcde')).toEqual({ pw: 'Enter at least 6 characters.' })
  expect(check('abcdef')).toEqual({})
})
