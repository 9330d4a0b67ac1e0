// Adds, renews and removes a wildcard certificate on a real Traefik, with a client that verifies certificates.
import { generateKeyPairSync } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { listOwnCertificates } from '#shared/network/ownCertificates.ts'
import { readRoot, startAuthorities, visitDomain } from '#testing/apps/certificateAuthorities.ts'
import { createAuthority, type TestLeaf } from '#testing/apps/testCertificates.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, labInput } from '#testing/lab/labMachines.ts'

const TIMEOUT_MS = 600_000
const SECRET = 'traefik_wildcard.office.test.crt'
const [first, second] = [createAuthority('First'), createAuthority('Second')]
const add = ({ chain, key }: TestLeaf) => ({ kind: 'app.addCertificate', certificate: chain, key }) as const

describe.skipIf(!hasLab || !hasTraefik)(
  'the user’s own certificate, on the lab',
  { timeout: TIMEOUT_MS },
  () => {
    let lab: LabApp
    let pebbleRoot = ''
    async function run(action: ActionInput, state = 'converged') {
      const operation = await lab.runToEnd(action, TIMEOUT_MS)
      expect(operation.state, formatOperation(operation)).toBe(state)
      return operation.detail
    }
    const expectVerified = (name: string, root: string) =>
      vi.waitFor(
        async () =>
          expect(await visitDomain(addressOfNode(1), `${name}.office.test`, '/', root)).toMatchObject({
            status: 200,
          }),
        { timeout: 60_000, interval: 500 },
      )
    const createSite = (name: string) =>
      labInput(
        `docker service create -d --name ${name} --network traefik --endpoint-mode dnsrr --stop-signal KILL \
        --constraint node.hostname==node1 -l traefik.enable=true -l 'traefik.http.routers.${name}.rule=Host(\`${name}.office.test\`)' \
        -l traefik.http.services.${name}.loadbalancer.server.port=80 registry.lab:5000/web:1.0`,
        'exec',
        'node1',
        'sh',
        '-e',
      )
    const listFiles = () =>
      ['secret', 'config']
        .map((kind) => dockerOn(1, kind, 'ls', '-q', '--filter', 'name=traefik_'))
        .join('\n')
        .trim()

    beforeAll(async () => {
      const address = addressOfNode(1)
      const authorities = await startAuthorities(
        labInput,
        addressOfNode(2),
        `${address} old.office.test new.office.test`,
      )
      await makeTraefikImage(authorities)
      pebbleRoot = await readRoot(authorities)
      lab = await labApp([1, 2, 3], true, {
        siteChecks: { resolve: async () => ({ address }), intervalMs: 6000 },
      })
      await run({ kind: 'app.proxy', node: 'node1', email: 'ops@lab.test', staging: false })
      createSite('old')
      await expectVerified('old', pebbleRoot)
    }, TIMEOUT_MS)
    afterAll(() => lab?.close())

    it('says that a site keeps its certificate from Let’s Encrypt', async () => {
      expect(await run(add(first.issue(['*.office.test'])))).toMatch(
        /^Added. Traefik serves another certificate, from Pebble.* for old.office.test$/,
      )
      await expectVerified('old', pebbleRoot)
    })

    it('reverts a certificate that Traefik cannot load', async () => {
      const before = listFiles()
      const keys = generateKeyPairSync('ec', { namedCurve: 'secp256k1' })
      const unsupported = second.issue(['*.office.test'], { keyOf: { ...second.issue(['a.test']), keys } })
      expect(await run(add(unsupported), 'failed')).toMatch(/did not load the certificate.*reverted/)
      expect(listFiles()).toBe(before)
    })

    it('serves a new site, also after a change of settings, and says so for a second certificate', async () => {
      createSite('new')
      await expectVerified('new', first.root)
      await run({ kind: 'app.proxy', node: 'node1', email: 'admin@lab.test', staging: false })
      await expectVerified('new', first.root)
      expect(await run(add(second.issue(['new.office.test'])))).toBe(
        'Added. Traefik serves it for new.office.test',
      )
      await expectVerified('new', second.root)
      await run({ kind: 'app.removeCertificate', secret: 'traefik_new.office.test.crt' })
      await expectVerified('new', first.root)
    })

    it('lists a renewed certificate with its new names and date', async () => {
      const { chain, key } = second.issue(['*.office.test', 'office.test'], { days: [-1, 200], type: 'rsa' })
      await run({ kind: 'secret.rotate', secret: SECRET, data: { from: 'text', text: chain }, key })
      await expectVerified('new', second.root)
      const secrets = await lab.app.handlers.secrets.list({ connectionId: lab.connectionId }, lab.context)
      const [listed, ...others] = listOwnCertificates(
        secrets,
        dockerOn(1, 'service', 'inspect', '-f', '{{.ID}}', 'traefik'),
      )
      expect([listed?.details?.names, others]).toEqual([['*.office.test', 'office.test'], []])
      expect(Date.parse(listed?.details?.validTo ?? '')).toBeGreaterThan(Date.now() + 199 * 86_400_000)
    })

    it('returns the domains to Let’s Encrypt, and removes every version', async () => {
      await run({ kind: 'app.removeCertificate', secret: SECRET })
      await expectVerified('new', pebbleRoot)
      expect(listFiles()).toBe('')
    })
  },
)
