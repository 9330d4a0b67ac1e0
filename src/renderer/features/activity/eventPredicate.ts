/** Turns an event's stored text, such as `removed`, into the rest of a sentence that starts with the object's name. */
export const toEventPredicate = (text: string): string =>
  text
    .replace(/^(?=(?:created|updated|removed|scaled|rolled back|set to|paused|promoted|demoted)\b)/, 'was ')
    .replace(/^image set to/, 'was updated to')
    .replace(/^(?=\d+ \w+ (?:created|updated|removed))/, 'changed: ')
