export const root: string
export function requireNode(): void
