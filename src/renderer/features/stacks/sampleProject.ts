// The demo's sample Compose project. It exists only in memory, so a new version needs no editor or Git.
import type { StackSource } from '#shared/model/swarm/stack.ts'

export const SAMPLE_STACK = 'guestbook'

const COMPOSE_FILE = `services:
  web:
    build: .
    restart: always
    ports:
      - 8090:3000
    healthcheck:
      test: wget -q --spider http://127.0.0.1:3000
    depends_on:
      migrate:
        condition: service_completed_successfully
  migrate:
    build: .
    command: node migrate.js
    depends_on:
      - db
  db:
    image: redis:8-alpine
    restart: always
    volumes:
      - data:/data
volumes:
  data:
`

export function createSampleProject(version: number): StackSource {
  const files = {
    'compose.yaml': COMPOSE_FILE,
    Dockerfile:
      'FROM node:24-alpine\nWORKDIR /app\nCOPY server.js migrate.js ./\nCMD ["node", "server.js"]\n',
    'server.js': `require('node:http')\n  .createServer((_, response) => response.end('Guestbook, version ${version}'))\n  .listen(3000)\n`,
    'migrate.js': `console.log('Migrated to version ${version}')\n`,
  }
  return {
    files: Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' })),
    compose: ['compose.yaml'],
    code: {
      commit: (0x3c0ffee + version * 0x1357bd).toString(16).padEnd(40, '0'),
      subject: `Guestbook version ${version}`,
    },
    env: {},
    profiles: [],
  }
}
