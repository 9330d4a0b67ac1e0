// Tests how a deploy handles objects that already exist when it tries to create them.
import { describe, expect, it } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { applyObject, createNetwork } from './applyObjects.ts'

const labels = { 'com.docker.stack.namespace': 'shop' }

/** Creates a fake engine on which the stack already has the secret shop_key with the value `data`. */
const engineWith = (data: string) =>
  fakeEngine(({ method, path, body }) => {
    if (path === '/secrets/create') {
      return { status: 409, body: { message: 'secret shop_key already exists' } }
    }
    if (method === 'GET') {
      return { body: { ID: 's1', Version: { Index: 7 }, Spec: { Name: 'shop_key', Labels: labels } } }
    }
    return JSON.stringify(body).includes(`"Data":"${data}"`)
      ? { body: {} }
      : { status: 400, body: { message: 'only updates to Labels are allowed' } }
  })

it.each([
  ['the same value is accepted', 'bWluZQ==', 's1'],
  ['a different value is rejected', 'dGhlaXJz', null],
])('if someone else has just deployed the secret, %s', async (_, theirs, id) => {
  const fake = await engineWith(theirs)
  const body = { Name: 'shop_key', Labels: labels, Data: 'bWluZQ==' }
  const newName = { kind: 'secret', key: 'key', name: 'shop_key_v2' } as const
  const secret = { kind: 'secret', name: 'shop_key', body, live: null, verb: 'create', newName } as const
  const applied = applyObject(fake.engine, secret, 'shop', new AbortController().signal)
  if (id === null)
    await expect(applied).rejects.toMatchObject({ code: 'engine.conflict', details: { newName } })
  else expect(await applied).toBe(id)
  await fake.close()
})

describe('creating a network whose name is taken', () => {
  const message = 'network with name shop_report already exists'
  /**
   * @param existing the existing swarm network with the same name. Null if only a node-local network has that
   * name.
   */
  async function tryCreate(existing: object | null): Promise<unknown> {
    const fake = await fakeEngine(({ method }) => {
      if (method === 'POST') return { status: 409, body: { message } }
      return existing === null ? undefined : { body: existing }
    })
    const network = { name: 'shop_report', body: { Driver: 'overlay' } }
    const signal = new AbortController().signal
    const result = await createNetwork(fake.engine, network, 'shop', signal).catch((error: unknown) => error)
    await fake.close()
    return result
  }

  it('succeeds if an earlier attempt created it but lost the response', async () => {
    expect(await tryCreate({ Name: 'shop_report', Labels: labels })).toBeUndefined()
  })

  it('fails with Docker’s message if no swarm network has that name', async () => {
    expect(await tryCreate(null)).toMatchObject({
      code: 'engine.conflict',
      message: expect.stringContaining(message),
    })
  })
})
