import { expect, test } from 'vitest'
import { toolsWith } from '../../../../testing/actions/actionDepsFixture.ts'
import { definitionWith, savedService } from '../../../../testing/backups/definitionFixture.ts'
import { sampleState } from '../../../../testing/state/samples.ts'
import { openMemoryDatabase } from '../../../core/store/database.ts'
import { Secrets } from '../../../core/store/secrets.ts'
import { readSettings } from './readSettings.ts'

test.each([true, false])(
  'includes registry credentials only together with secret values: %s',
  (secretValues) => {
    const safe = { persistent: false, reason: null, seal: async () => Buffer.alloc(0), open: async () => '' }
    const deps = {
      ...toolsWith({
        savedCredentials: () => ({ serveraddress: 'docker.io', username: 'ann', password: 'hunter2' }),
      }),
      secrets: new Secrets(openMemoryDatabase(), safe, () => {}),
      allRules: () => [],
    }
    const swarm = definitionWith({ services: [savedService('web', [], [])] })
    const settings = readSettings(
      { swarmId: 'a', stack: null, swarm, state: sampleState({}), secretValues },
      deps,
    )
    expect(JSON.stringify(settings).includes('hunter2')).toBe(secretValues)
    expect(settings.gaps).toMatchObject(secretValues ? [] : [{ kind: 'credentials' }])
  },
)
