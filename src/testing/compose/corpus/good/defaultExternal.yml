version: "3.5"
services:
  plain:
    image: nginx
    networks:
      default:
        aliases: [www]
networks:
  default:
    external:
      name: outside
