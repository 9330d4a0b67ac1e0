import { expect, test } from 'vitest'
import { classifyPullFailure, isPullFailure } from './pullFailure.ts'

const PING = 'Get "https://r.test/v2/":'
const RESOLVE = 'failed to resolve reference "r.test/web:1":'
const MANIFEST = 'https://r.test/v2/web/manifests/1'
const LIMIT = 'You have reached your unauthenticated pull rate limit.'

test.each([
  [undefined, 'No such image: r.test/unauthorized:1'],
  ['unreachable', `${PING} dial tcp 10.0.0.5:443: connect: connection refused`],
  ['unreachable', `${PING} context deadline exceeded`],
  ['unreachable', 'received unexpected HTTP status: 503 Service Unavailable'],
  ['dns', `${PING} dial tcp: lookup r.test on 10.0.0.2:53: server misbehaving`],
  ['plainHttp', `${PING} http: server gave HTTP response to HTTPS client`],
  ['certificate', `${PING} x509: certificate signed by unknown authority`],
  ['rateLimit', `toomanyrequests: ${LIMIT}`],
  ['rateLimit', `error from registry: ${LIMIT}`],
  ['rateLimit', `${RESOLVE} unexpected status from HEAD request to ${MANIFEST}: 429 Too Many Requests`],
  ['denied', `Head "${MANIFEST}": no basic auth credentials`],
  ['denied', 'error from registry: denied'],
  ['denied', 'unauthorized: authentication required'],
  ['missing', `${RESOLVE} r.test/web:1: not found`],
  ['missing', 'manifest for r.test/web:1 not found: manifest unknown: manifest unknown'],
  [
    'platform',
    'no matching manifest for linux/amd64 in the manifest list entries: no match for platform in manifest: not found',
  ],
  ['diskFull', 'failed to register layer: write /bin/app: no space left on device'],
  [
    'diskFull',
    'write /var/lib/containerd/io.containerd.content.v1.content/ingest/1/data: no space left on device',
  ],
  [undefined, 'failed to register layer: mkdir /app: permission denied'],
])('classifies as %s: %s', (kind, message) => {
  expect(isPullFailure(message)).toBe(true)
  expect(classifyPullFailure(message)?.kind).toBe(kind)
})

test.each([
  'network images_default not found',
  'invalid mount config for type "bind": bind source path does not exist: /srv/manifests',
  'starting container failed: failed to initialize logging driver: dial tcp 10.0.0.5:514: connect: connection refused',
  'mkdir /var/lib/docker/volumes/data: no space left on device',
])('does not blame the pull for: %s', (message) => expect(isPullFailure(message)).toBe(false))
