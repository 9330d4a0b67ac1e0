import { expect, it } from 'vitest'
import { recognizeInput } from './recognizeInput.ts'

it.each([
  [' \n', 'empty'],
  ['photo library', 'search'],
  [`nginx@sha256:${'a'.repeat(64)}`, 'image'],
  ['registry.gitlab.com:5000/acme/shop:1.2\n', 'image'],
  ['~/My Stacks/shop', 'path'],
  ['{"services":{"web":{"image":"nginx"}}}', 'compose'],
  ['# docker run nginx\ninclude:\n  - a.yml', 'compose'],
  ['sudo docker run -d \\\n  nginx', 'command'],
  ['docker service create nginx', 'command'],
  ['docker run -e "A=b nginx', 'invalid'],
  ['https://get.test/compose.yml?v=2', 'invalid'],
  ['https://github.com/a/b/releases/latest/download/docker-compose.yml', 'invalid'],
  ['https://hub.docker.com/search?q=x', 'invalid'],
  ['FROM node\nRUN npm ci', 'invalid'],
])('recognizes %j as %s', (text, kind) => {
  expect(recognizeInput(text).kind).toBe(kind)
})

it.each(['nginx', '$ docker pull nginx', 'https://hub.docker.com/_/nginx/tags'])(
  'finds the image in %s',
  (text) => {
    expect(recognizeInput(text)).toEqual({ kind: 'image', image: 'nginx' })
  },
)

it.each([
  ['git clone git@git.test:acme/shop.git', 'git@git.test:acme/shop.git', '', ''],
  ['github.com/acme/shop/?tab=readme#usage', 'https://github.com/acme/shop', '', ''],
  ['https://github.com/acme/tree/tree/v2/api', 'https://github.com/acme/tree', 'v2', 'api'],
  ['https://git.test/a/b/shop/-/blob/main/x/stack.yml', 'https://git.test/a/b/shop', 'main', 'x/stack.yml'],
  ['https://git.test/acme/shop/src/branch/live', 'https://git.test/acme/shop', 'live', ''],
  ['https://git.test/a/b/raw/branch/main/c.yml', 'https://git.test/a/b', 'main', 'c.yml'],
  ['https://github.com/a/b/raw/refs/heads/main/c.yml', 'https://github.com/a/b', 'main', 'c.yml'],
  ['https://raw.githubusercontent.com/a/b/refs/heads/main/c.yml', 'https://github.com/a/b', 'main', 'c.yml'],
])('finds the repository in %s', (text, url, ref, path) => {
  expect(recognizeInput(text)).toEqual({ kind: 'git', location: { url, ref, path } })
})

it.each([
  ['  services:\n    web: {}\n', ''],
  ['name: "shop"\r\nservices:\r\n  web: {}', 'shop'],
])('keeps the Compose file %j unchanged', (compose, name) => {
  expect(recognizeInput(compose)).toMatchObject({ compose, name })
})

it.each([
  ['registry.hub.docker.com/r/acme/shop/', 'acme/shop'],
  ['hub.docker.com/repository/docker/acme/shop/general', 'acme/shop'],
  ['hub.docker.com/layers/library/nginx/1.27/images/sha256-ab?context=explore', 'nginx:1.27'],
  ['hub.docker.com/layers/shop/acme/shop/RC1/images/sha256-ab', 'acme/shop:RC1'],
  ['quay.io/repository/acme/shop?tab=tags&tag=2', 'quay.io/acme/shop:2'],
  ['github.com/Acme/code/pkgs/container/shop%2Fapi/123?tag=v1', 'ghcr.io/acme/shop/api:v1'],
  ['github.com/orgs/acme/packages/container/package/shop', 'ghcr.io/acme/shop'],
  ['gallery.ecr.aws/docker/library/nginx', 'public.ecr.aws/docker/library/nginx'],
  ['ghcr.io/acme/shop:1', 'ghcr.io/acme/shop:1'],
])('finds the image of the page %s', (page, image) => {
  expect(recognizeInput(`https://${page}`)).toEqual({ kind: 'image', image })
})

it.each([
  ['compose', 1_000_000, 'services:\n#'],
  ['command', 100_000, 'docker run nginx #'],
])('limits a %s paste to %i characters', (kind, limit, start) => {
  expect(recognizeInput(start.padEnd(limit, 'x')).kind).toBe(kind)
  expect(recognizeInput(start.padEnd(limit + 1, 'x'))).toHaveProperty(
    'error',
    expect.stringContaining(limit.toLocaleString('en-US')),
  )
})
