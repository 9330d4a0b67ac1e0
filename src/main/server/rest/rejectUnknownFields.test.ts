import { expect, it } from 'vitest'
import { z } from 'zod'
import { action } from '#shared/actions/index.ts'
import { connectionDraft } from '#shared/model/connection.ts'
import { rejectUnknownFields } from './rejectUnknownFields.ts'

const network = { kind: 'network.create', name: 'n' }

it.each([
  [{ ...network, Encrypted: true }, 'Encrypted', 'Did you mean encrypted?'],
  [{ ...network, subnet: '10.9.0.0/24' }, 'subnet', 'Did you mean subnets?'],
  [{ ...network, DriverOpts: {} }, 'DriverOpts', 'Did you mean options?'],
  [
    { kind: 'service.scale', service: 'web', replicas: 2, colour: 'blue' },
    'colour',
    'The valid fields are service, replicas, from, stackFile, acceptDataLoss.',
  ],
])('rejects %j and suggests valid fields', (given, field, hint) => {
  expect(() => rejectUnknownFields(action, given)).toThrow(
    expect.objectContaining({ code: 'input.invalid', field, hint }),
  )
})

it('accepts known fields at any depth, null values and free-form keys', () => {
  const jump = [{ host: 'b', user: 'me', auth: { kind: 'agent' } }]
  const endpoint = { kind: 'ssh', host: 'a', user: 'me', hostKey: null, jump }
  expect(() => rejectUnknownFields(connectionDraft, { name: 'prod', endpoint, id: null })).not.toThrow()
  expect(() => rejectUnknownFields(action, { ...network, labels: { any: 'name' } })).not.toThrow()
  expect(() => rejectUnknownFields(z.looseObject({}), { any: 1 })).not.toThrow()
  const deep = { ...endpoint, jump: [{ ...jump[0], Port: 22 }] }
  expect(() => rejectUnknownFields(connectionDraft, { name: 'prod', endpoint: deep })).toThrow(
    'Unknown field Port',
  )
})
