/** A service label with the database image that the service's image was built from. */
export const BASE_IMAGE_LABEL = 'swarmdeck.base-image'
