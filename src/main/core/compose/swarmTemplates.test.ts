import { expect, it } from 'vitest'
import { translateFiles } from '#testing/compose/translatedProject.ts'
import { loadStack } from './loadStack.ts'
import { escapeTemplate, findInvalidAction, unescapeTemplate } from './swarmTemplates.ts'

it.each([
  '{"a": {"b": 1}}',
  '{{.Node.Hostname}}-{{- .Task.Slot -}}',
  'tasks.{{index .Service.Labels "com.docker.stack.namespace"}}_web',
  '{{if eq .Task.Slot "1"}}leader{{else}}follower{{end}}',
  '{{with .Node}}{{.ID}}{{end}}',
  '{{"{{"}} title }}',
  '{{ `{{ title }}` }}',
])('leaves %s to Swarm', (text) => {
  expect(findInvalidAction(text)).toBeUndefined()
  expect(escapeTemplate(text)).toBe(text)
})

it.each([
  'Welcome, {{name}}',
  '{{ created_year }}/{{ title }}',
  '{{range .}}{{.Message}}',
  '{{.Node.Name}}',
  '{{end}}',
  '{{}}',
  '{{{raw}}}',
  'pass{{word',
  '{{"a {{ b',
])('rejects and escapes %s', (text) => {
  expect(findInvalidAction(text)).toBeDefined()
  const escaped = escapeTemplate(text)
  expect(findInvalidAction(escaped)).toBeUndefined()
  expect([unescapeTemplate(escaped), escapeTemplate(escaped)]).toEqual([text, escaped])
})

it('escapes an app’s template that Swarm would accept and evaluate', () => {
  expect(escapeTemplate('{{range .}}{{.Message}}{{end}}')).toBe(
    '{{"{{"}}range .}}{{"{{"}}.Message}}{{"{{"}}end}}',
  )
})

it('keeps a placeholder beside an app’s template', () => {
  expect(escapeTemplate('{{.Task.Slot}}: {{title}}')).toBe('{{.Task.Slot}}: {{"{{"}}title}}')
})

it('escapes each setting of a project that Swarm expands, and no other', () => {
  const { source } = translateFiles({
    'compose.yml': `services:
  web: {image: a, command: ["{{a}}"], labels: {a: "{{a}}"}, volumes: ["/{{a}}:/{{b}}", "data:/data"]}
volumes:
  data: {labels: {a: "{{a}}"}, driver_opts: {o: "password={{a"}}`,
  })
  expect(loadStack(source).file).toMatchObject({
    services: [
      {
        command: ['{{a}}'],
        labels: { a: '{{a}}' },
        volumes: [{ source: '/{{"{{"}}a}}', target: '/{{"{{"}}b}}' }, {}],
      },
    ],
    volumes: { data: { labels: { a: '{{"{{"}}a}}' }, driver_opts: { o: 'password={{"{{"}}a' } } },
  })
})
