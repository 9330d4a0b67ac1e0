import { z } from 'zod'
import { contract } from '#shared/contract/index.ts'
import { personDraft } from '#shared/model/person.ts'
import { parseInput } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

export const add: Handler = {
  body: personDraft,
  status: 201,
  result: contract.people.add.output.shape.person.extend({ token: z.string() }),
  async run({ client, body }) {
    const { person, token } = await client.people.add(parseInput(personDraft, body))
    return data({ ...person, token })
  },
}
