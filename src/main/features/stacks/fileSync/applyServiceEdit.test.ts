import { describe, expect, test } from 'vitest'
import type { ServiceEdit } from '#shared/model/swarm/serviceEdit.ts'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { adaptStack } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { applyServiceEdit } from './applyServiceEdit.ts'

const sourceOf = (...texts: string[]) => {
  const files = texts.map((text, index) => ({ path: `${index}.yml`, text }))
  return stackSource.parse({ files, compose: files.map(({ path }) => path) })
}
const apply = (edit: ServiceEdit, ...texts: string[]) =>
  applyServiceEdit(sourceOf(...texts), 'shop', 'shop_web', edit).files.map(({ text }) => text)

const enable = { kind: 'setLabel', label: 'traefik.enable', value: 'true' } as const
const join = { kind: 'joinNetwork', network: 'edge' } as const
const unpublish: ServiceEdit = { kind: 'unpublish', targets: [5432] }
const rename: ServiceEdit = {
  kind: 'renameRoutes',
  names: ['routers', 'services', 'middlewares'].map((each) => ({
    prefix: `traefik.http.${each}.a`,
    name: 'b',
  })),
}

// The first column marks the lines that the edit removes and adds.
test.each<[string, ServiceEdit, string]>([
  [
    'adds a label in the style of the others',
    enable,
    `
 services:
     web:   # The shop
         deploy:
             labels:
             - 'a=b'   # Why
+            - 'traefik.enable=true'

             # Later
             replicas: 1`,
  ],
  [
    'creates the sections for a label',
    enable,
    `
 services:
   web:
     command: >
       run
-    deploy:
+    deploy:
+      labels:
+        traefik.enable: "true"`,
  ],
  [
    'sets the label whose variable fits best',
    { kind: 'setLabel', label: 'traefik.http.routers.shop-tls.entrypoints', value: 'websecure' },
    `
 services:
   web:
     deploy:
       labels:
         - traefik.http.routers.\${NAME:-a.b}.entrypoints=web
-        - traefik.http.routers.\${NAME:-a.b}-tls.entryPoints=https # TLS
+        - traefik.http.routers.\${NAME:-a.b}-tls.entryPoints=websecure # TLS`,
  ],
  [
    'repairs a rule and keeps its variable',
    { kind: 'repairRule', label: 'traefik.http.routers.a.rule', syntax: 'v3' },
    `
 services:
   web:
     deploy:
       labels:
-        traefik.http.routers.a.rule: Host('\${DOMAIN}')
+        traefik.http.routers.a.rule: Host(\`\${DOMAIN}\`)`,
  ],
  [
    'moves Traefik’s labels with their comments',
    { kind: 'moveLabels' },
    `
 services:
   web:
     labels:
-      # Public
-      - traefik.enable=true # On
       - team=shop
     deploy:
       labels:
         a: b
+        # Public
+        traefik.enable: "true" # On`,
  ],
  [
    'moves all labels',
    { kind: 'moveLabels' },
    `
 services:
   web:
     image: web
-    labels:
-      traefik.enable: true
+    deploy:
+      labels:
+        traefik.enable: true`,
  ],
  [
    'joins a network and stays on the default network',
    join,
    `
 services:
   web:
     image: web
+    networks:
+      - default
+      - edge
+
+networks:
+  edge:
+    external: true`,
  ],
  [
    'joins a declared network',
    join,
    `
 networks: { db: {}, public: { name: edge, external: true } }
 services:
   web:
     networks:
       db:
+      public: {}`,
  ],
  [
    'edits flow style',
    join,
    `
-{ services: { web: { networks: [db] } }, networks: {} }
+{ services: { web: { networks: [db, edge] } }, networks: {edge: { external: true }} }`,
  ],
  [
    'renames definitions and the references to them',
    rename,
    `
 services:
   web:
     deploy:
       labels:
-        traefik.http.routers.a.service: a
-        traefik.http.routers.a.middlewares: a@swarm, a@file, aa
-        traefik.http.services.a.loadbalancer.server.port: 80
+        traefik.http.routers.b.service: b
+        traefik.http.routers.b.middlewares: b@swarm, a@file, aa
+        traefik.http.services.b.loadbalancer.server.port: 80`,
  ],
  [
    'switches to stop-first',
    { kind: 'stopFirst' },
    `
 services:
   web:
-    deploy: { update_config: { order: "start-first" } }
+    deploy: { update_config: { order: "stop-first" } }`,
  ],
  [
    'keeps other ports',
    unpublish,
    `
 services:
   web:
     ports:
-      - target: 5432
-        mode: host
       - 80:80`,
  ],
  [
    'keeps overriding inherited ports',
    unpublish,
    `
 x-base: &base { ports: [80] }
 services:
   web:
     <<: *base
-    ports: [5432]
+    ports: []`,
  ],
])('%s', (_, edit, diff) => {
  const without = (mark: string) =>
    diff.split('\n').flatMap((line) => (line.startsWith(mark) ? [] : line.slice(1)))
  for (const write of [
    (lines: string[]) => lines.join('\n'),
    (lines: string[]) => `\uFEFF${lines.join('\r\n')}\r\n`,
  ])
    expect(apply(edit, write(without('+')))).toEqual([write(without('-'))])
})

test('edits the file that sets the labels', () => {
  const base = 'services: { web: { deploy: { labels: [a=b] } } }'
  const override = 'services: { web: { image: web } }'
  expect(apply(enable, base, override)).toEqual([base.replace('a=b', 'a=b, traefik.enable=true'), override])
})

test.each<[ServiceEdit, string]>([
  [enable, 'web: { deploy: &d { labels: [a=b] } }, api: { deploy: *d }'],
  [enable, 'api: &api { deploy: { replicas: 2 } }, web: { <<: *api }'],
  [enable, 'web: { deploy: { labels: [traefik.enable=$ON] } }'],
  [rename, 'web: { deploy: { labels: [traefik.http.routers.$NAME.tls=true] } }'],
  [
    rename,
    'web: { deploy: { labels: [traefik.http.middlewares.a.compress=true] } }, api: { deploy: { labels: [traefik.http.routers.c.middlewares=a] } }',
  ],
  [unpublish, 'web: { ports: &shared [5432] }, api: { ports: *shared }'],
  [unpublish, 'web: { ports: ["$PORTS"] }'],
  [unpublish, 'web: { ports: [5432'],
])('refuses an unsafe edit (%#)', (edit, services) => {
  expect(() => apply(edit, `services: { ${services} }`)).toThrow('web cannot be edited automatically')
})

describe.each(['[5432]', '["5433:5432/tcp"]', '["0.0.0.0:5432:5432"]', '[{ target: 5432, mode: host }]'])(
  'the ports %s',
  (ports) => {
    const base = '# Shop\nservices:\n  web:\n    image: postgres:15\n'
    const text = `${base}    ports: ${ports}\n`

    test('are removed by the plan and by Adapt', () => {
      expect(apply(unpublish, text)).toEqual([base])
      const { source, adaptations } = adaptStack(sourceOf(text), { stack: 'shop' })
      expect(source.files[0]?.text).not.toContain('ports:')
      const choices = { [adaptations[0]?.id ?? '']: { way: 'everywhere' } }
      expect(adaptStack(sourceOf(text), { stack: 'shop', choices }).source.files[0]?.text).toContain('ports:')
    })
  },
)
