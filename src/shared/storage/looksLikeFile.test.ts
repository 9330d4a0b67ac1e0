import { expect, it } from 'vitest'
import { looksLikeFile } from './looksLikeFile.ts'

it.each([
  'nginx.conf',
  'app.sqlite3',
  'Caddyfile',
  '.env',
  '.env.local',
  '.npmrc',
  '.kube/config',
  'example.com.key',
])('%s is a file', (name) => expect(looksLikeFile(`/srv/${name}`)).toBe(true))

it.each([
  'conf.d',
  '.config',
  '.n8n',
  'example.com/data',
  'example.com',
  'php8.2',
  'config',
  'profile',
  'my.site/',
])('%s is a folder', (name) => expect(looksLikeFile(`/srv/${name}`)).toBe(false))
