import { labelKeyOf } from './constraintMatch.ts'

/** Prefix of the labels that mark a node as having an image that Swarmdeck built without a registry. */
export const imageLabelPrefix = 'swarmdeck.app.'

/** Whether the constraint limits a service to the nodes that have such an image. */
export const isImageConstraint = (constraint: string): boolean =>
  labelKeyOf(constraint)?.startsWith(imageLabelPrefix) === true

/** Hides the internal label. A user who added it to a node would mark an image as present although it is missing. */
export const describeConstraints = (constraints: readonly string[]): string[] =>
  constraints.map((each) => (isImageConstraint(each) ? 'has the built image' : each))
