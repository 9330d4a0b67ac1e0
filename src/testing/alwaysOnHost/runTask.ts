import { runSteps } from '#core/actions/steps.ts'
import type { HostTask } from '../../main/features/alwaysOnHost/install/hostTasks.ts'
import { lastOf } from '#shared/util/streams.ts'

const withoutCluster = (): never => {
  throw new Error('The task belongs to no cluster.')
}

/** Runs the steps of an install or an uninstall, and returns the final status. */
export async function runTask({ steps, summary, close }: HostTask, signal = new AbortController().signal) {
  const updates = runSteps(steps, summary, { engine: withoutCluster, state: withoutCluster }, signal)
  try {
    return await lastOf(updates)
  } finally {
    await close()
  }
}
