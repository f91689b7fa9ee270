# A relay and as many members as wanted, each with its own part of the volume:
#
#     export WORDRAFT_SECRET=$(openssl rand -hex 16)
#     docker compose up --build --scale node=4
#     echo "http://localhost:3000/r/lobby#$WORDRAFT_SECRET"
#
# Only this machine reaches the relay. For others, put a proxy with TLS in front of it, and set
# WORDRAFT_OPTIONS="--public-url https://words.example". In a network that you trust, WORDRAFT_ADDRESS=0.0.0.0 opens it without encryption.
services:
  relay:
    build: .
    image: wordraft
    command: relay --listen 0.0.0.0:3000 --nodes 1 --data /data/relay --secret-file /run/secrets/room ${WORDRAFT_OPTIONS:-}
    # With a relay on each of several machines, and WORDRAFT_ADDRESS: http://HOST:3000,HOST:3000,HOST:3000/r/lobby
    environment: [WORDRAFT_JOIN]
    ports: ["${WORDRAFT_ADDRESS:-127.0.0.1}:3000:3000"]
    secrets: [room]
    volumes: ["data:/data"]
    restart: unless-stopped
  node:
    image: wordraft
    command: node --voter
    environment:
      WORDRAFT_RELAY: "http://relay:3000/r/lobby#${WORDRAFT_SECRET:?is the secret of the room, 8 characters or more}"
    volumes: ["data:/data"]
    depends_on: [relay]
    scale: 2
    restart: unless-stopped

secrets:
  room:
    environment: WORDRAFT_SECRET

volumes:
  data:
