// Runs the generated start commands behind a real Traefik. Python's servers trust 127.0.0.1 by default, so a
// relay connects to them from another loopback address, as Traefik does from the overlay network.
import { execFile, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { isOnPath } from '../../../../scripts/lab/debianPackages.ts'
import { hasTraefik, obtainTraefik } from '#testing/apps/traefikBinary.ts'
import { freePorts } from '#testing/backups/s3Fixture.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { isLinux, needs } from '#testing/platform/needs.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import { variablesOf } from './appSpec.ts'
import { detectApp } from './build/detectApp.ts'
import { withProxyVariables } from './proxyVariables.ts'

const run = promisify(execFile)
const CSRF_TOKEN = 'a'.repeat(32)

/** Each app redirects a form that is posted to `/items` to the absolute URL of `/items/`. */
const samples: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  Django: {
    'manage.py': '',
    Procfile: 'web: gunicorn --bind 0.0.0.0:$PORT main',
    'main.py': `from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.shortcuts import redirect
from django.urls import path
settings.configure(ALLOWED_HOSTS=['shop.test'], ROOT_URLCONF='main', MIDDLEWARE=['django.middleware.csrf.CsrfViewMiddleware'])
urlpatterns = [path('items', lambda request: redirect(request.build_absolute_uri('/items/')))]
application = get_wsgi_application()`,
  },
  Flask: {
    'requirements.txt': 'flask',
    'main.py': "from flask import Flask\napp = Flask(__name__)\napp.post('/items/')(lambda: '')",
  },
  FastAPI: {
    'requirements.txt': 'fastapi',
    'main.py': "from fastapi import FastAPI\napp = FastAPI()\napp.post('/items/')(lambda: '')",
  },
}

function startProcess(command: string, cwd: string, env: NodeJS.ProcessEnv = {}): void {
  const { pid } = spawn(command, {
    shell: true,
    detached: true,
    stdio: 'ignore',
    cwd,
    env: { ...process.env, ...env },
  })
  if (pid !== undefined) onTestFinished(() => void process.kill(-pid, 'SIGKILL'))
}

const canRun = isLinux && hasTraefik && isOnPath('python3') && isOnPath('curl')

describe('behind Traefik', needs('Traefik, Python and curl on Linux', canRun), () => {
  let root = ''
  let traefik = ''
  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'proxy-variables-'))
    traefik = await obtainTraefik()
    const packages = ['django', 'fastapi', 'flask', 'gunicorn', 'uvicorn']
    await run('python3', ['-m', 'pip', 'install', '--no-compile', '--target', root, ...packages])
  }, 300_000)
  afterAll(() => rmSync(root, { recursive: true, force: true }))

  it.each([
    ['Django', true, '302 https://shop.test/items/'],
    ['Django', false, '403 '],
    ['Flask', true, '308 https://shop.test/items/'],
    ['FastAPI', true, '307 https://shop.test/items/'],
    ['FastAPI', false, '307 http://shop.test/items/'],
  ])(
    '%s with trust set to %s responds to a form with %s',
    { timeout: 90_000 },
    async (name, isRouted, expected) => {
      const files = samples[name] ?? {}
      const folder = mkdtempSync(join(root, 'app-'))
      for (const [path, text] of Object.entries(files)) writeFileSync(join(folder, path), text)
      const { type, start } = await detectApp({
        paths: new Set(Object.keys(files)),
        read: async (path) => files[path] ?? null,
      })
      const spec = rawSpec.parse({
        Name: 'shop',
        Mode: {},
        TaskTemplate: { ContainerSpec: { Image: 'shop' } },
      })
      const [port = 0, relayPort, httpsPort] = await freePorts(3)
      startProcess(`python3 -m ${start.replace('0.0.0.0', '127.0.0.1')}`, folder, {
        ...variablesOf(withProxyVariables(spec, { type }, isRouted)),
        PORT: String(port),
        PYTHONPATH: root,
        HOME: folder,
      })
      const relay = createServer((socket) => {
        pipeline(socket, connect({ host: '127.0.0.1', port, localAddress: '127.0.0.2' }), socket, () => {})
      }).listen(relayPort, '127.0.0.1')
      onTestFinished(() => void relay.close())
      const http = {
        routers: { shop: { rule: 'Host(`shop.test`)', service: 'shop', tls: {} } },
        services: { shop: { loadBalancer: { servers: [{ url: `http://127.0.0.1:${relayPort}` }] } } },
      }
      writeFileSync(join(folder, 'routes.yml'), JSON.stringify({ http }))
      startProcess(
        `"${traefik}" --global.checkNewVersion=false --providers.file.filename=routes.yml --entryPoints.web.address=127.0.0.1:${httpsPort}`,
        folder,
      )
      const options = `-sk --noproxy * -o /dev/null -H Host:shop.test -H Origin:https://shop.test -b csrftoken=${CSRF_TOKEN} -d csrfmiddlewaretoken=${CSRF_TOKEN}`
      const args = [
        ...options.split(' '),
        '-w',
        '%{http_code} %{redirect_url}',
        `https://127.0.0.1:${httpsPort}/items`,
      ]
      await eventually(async () => expect((await run('curl', args)).stdout).toBe(expected), 45_000)
    },
  )
})
