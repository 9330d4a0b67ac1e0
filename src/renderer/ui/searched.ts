// For a choice that may be among thousands: it is typed in, and shows its first matches.
export const searched = { searchable: true, limit: 100, nothingFoundMessage: 'Nothing matches' } as const
