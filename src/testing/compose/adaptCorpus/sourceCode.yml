# As it is worked on: the source code is mounted over what the image has of it
services:
  frontend:
    build: ./frontend
    volumes:
      - ./frontend:/app
      - /app/node_modules
      - ${PWD}/uploads:/uploads
    # prettier-ignore
    networks: { front: , back: }
    depends_on: [api]
  api:
    build: .
    user: '1000:1000'
    volumes:
      - .:/code
      - ./key.pem:/run/key.pem
      - ./acme.json:/acme.json
      - shared:/shared
    networks: [back]
  worker:
    extends: api
    networks: { front }
volumes:
  shared:
    driver_opts: { type: none, o: bind, device: ./shared }
networks: { front, back }
