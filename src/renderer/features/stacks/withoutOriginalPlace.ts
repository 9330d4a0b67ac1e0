import { PROJECT_KEY } from '#shared/compose/projectRecord.ts'
import type { ComposeProblem } from '#shared/model/swarm/stack.ts'

/** An error of a project's translation points into the user's file, but the editor shows the translated file. */
export const withoutOriginalPlace = (problem: ComposeProblem): ComposeProblem =>
  problem.path === PROJECT_KEY ? { ...problem, place: null } : problem
