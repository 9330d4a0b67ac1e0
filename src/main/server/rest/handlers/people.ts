import { personDraft } from '../../../../shared/model/person.ts'
import { parseInput } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

export const add: Handler = {
  body: personDraft,
  status: 201,
  async run({ client, body }) {
    const { person, token } = await client.people.add(parseInput(personDraft, body))
    return data({ ...person, token })
  },
}
