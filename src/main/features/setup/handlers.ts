import type { Handlers } from '#shared/contract/index.ts'
import type { SetupManager } from './setupManager.ts'

export function setupHandlers(setups: SetupManager): Handlers['setup'] {
  return {
    list: async () => setups.list(),
    create: ({ connectionId, withServerOf }) => setups.create(connectionId, withServerOf),
    get: async ({ id }) => setups.get(id),
    change: ({ id, choices }) => setups.change(id, choices),
    remove: ({ id }) => setups.remove(id),
    watch: ({ id }, { signal }) => setups.watch(id, signal),
    check: async ({ id, machineIds }) => setups.session(id).check(machineIds),
    stopChecking: async ({ id }) => setups.session(id).stopChecking(),
    provideSecret: ({ id, machineId, hop, secret }) =>
      setups.session(id).provideSecret(machineId, hop, secret),
    run: ({ id, without = [] }, { caller }) => setups.session(id).runner.run(without, caller),
    undo: ({ id }, { caller }) => setups.session(id).runner.undo(caller),
    unlockKey: async ({ id }) => ({ key: setups.unlockKey(id) }),
  }
}
