// A node whose certificate has expired, in its engine's words. A node renews its own while it sees a manager; one that was off
// for longer than it lasts (90 days by default) cannot any more.

const form = /certificate \(\d+ - \S+\) not valid after (.+?), and it is currently (.+?): /

/**
 * One sentence without its full stop, with the machine's clock: that may be what is wrong.
 * @param error as GET /info has it @returns null where it is about anything else
 */
export function expiredInWords(error: string): string | null {
  const [, until, now] = form.exec(error) ?? []
  if (until === undefined || now === undefined) return null
  return `Its certificate expired on ${minute(until)}, and its clock says ${minute(now)}`
}

/** `2026-01-31 10:00 UTC` of `Sat, 31 Jan 2026 10:00:00 UTC`; as it is where it reads otherwise. */
function minute(date: string): string {
  const time = Date.parse(date)
  if (Number.isNaN(time)) return date
  const iso = new Date(time).toISOString()
  return `${iso.slice(0, 10)} ${iso.slice(11, 16)} UTC`
}
