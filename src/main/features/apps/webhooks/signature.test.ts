import { createHmac } from 'node:crypto'
import { expect, it } from 'vitest'
import { generateSecret, verifySignature } from './signature.ts'

const body = Buffer.from('{"ref":"main"}')
const hexOf = (secret: string) => createHmac('sha256', secret).update(body).digest('hex')
const standardOf = (secret: string) =>
  createHmac('sha256', Buffer.from(secret.slice('whsec_'.length), 'base64'))
    .update('..')
    .update(body)
    .digest('base64')

it.each<[string, (secret: string) => string]>([
  ['x-hub-signature-256', (secret) => `sha256=${hexOf(secret)}`],
  ['x-gitea-signature', hexOf],
  ['x-gitlab-token', (secret) => secret],
  ['webhook-signature', (secret) => `v1,${standardOf(secret)}`],
])('accepts %s only if it is complete and made with the secret', (header, sign) => {
  const secret = generateSecret()
  const values = [sign(secret), sign(generateSecret()), sign(secret).slice(0, -2), '']
  expect(values.map((value) => verifySignature({ [header]: value }, body, secret))).toEqual([
    'right',
    'wrong',
    'wrong',
    'missing',
  ])
})
