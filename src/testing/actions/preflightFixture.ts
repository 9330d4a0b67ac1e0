// Runs the real preflight without the app, on a given cluster state.
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Proposal } from '#core/actions/proposal.ts'
import { assertAccepted, runPreflight, type PreflightContext } from '../../main/features/preflight/index.ts'
import { sampleState } from '../state/samples.ts'

const unavailable = (): never => {
  throw new Error('the test provides no engine')
}

export const checkProposal = (proposal: Proposal, overrides: Partial<PreflightContext> = {}) =>
  runPreflight(proposal, {
    engine: {
      get docker() {
        return unavailable()
      },
      apiVersion: '',
      engineVersion: '',
    },
    state: sampleState({}),
    signal: new AbortController().signal,
    isUnattended: false,
    lastLocation: () => null,
    nodeHost: async () => unavailable(),
    readVolumes: async () => new Map(),
    lookUpImage: async () => null,
    ...overrides,
  })

/** The `preflight` tool of an action that a rule runs. */
export const rulePreflight: ActionTools['preflight'] = async (proposal, { engine, signal }) => {
  const { problems } = await checkProposal(proposal, { engine, signal, isUnattended: true })
  assertAccepted(problems, { isRule: true })
  return { willPin: () => false, pinNow: async () => {} }
}
