version: '2'

services:
  album:
    image: photos/album
    links: [db]
    volumes:
      - photos:/srv/photos
    ports:
      - 7800:7000
    restart: always

  # Stores the captions and tags
  db:
    image: postgres:17
    command: --max-connections=40 --work-mem=8MB
    environment:
      - POSTGRES_DB=captions
      - POSTGRES_PASSWORD=${DB_PASSWORD:-example}
    volumes:
      - db:/var/lib/postgresql/data
    restart: always

volumes:
  db:
  photos:
