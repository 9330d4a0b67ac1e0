/** Passes a value as a larger type. Use it if the code under test reads only the given fields. */
// oxlint-disable-next-line typescript/no-unsafe-type-assertion, typescript/no-unnecessary-type-parameters
export const stub = <T>(fields: unknown): T => fields as T
