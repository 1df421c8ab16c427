"""Draws a story from a seed. It depends on nothing else."""

import random

from twins.story import AT_VOLUME, OF_DATABASE, OF_WAL, SHORT_VOLUME, Client, Incident, Setup, Story

# The kinds of incidents with their weights.
KINDS = {
    "cut": 6, "hang": 4, "freeze": 3, "kill": 2, "restart": 2, "isolate": 1, "slow": 1, "thin": 1, "shrink": 1,
    "evict": 1, "defragment": 1, "transfer": 1, "replace": 1,
}
AMOUNTS = {"slow": (0.02, 0.1, 0.6), "thin": (4, 12, 30), "shrink": (150, 200, 400)}
# The chance that a story ends with damage, and the amounts of each kind.
DAMAGE_SHARE = 0.4
DAMAGES = {
    "flip_value": range(300), "lose_database": (None,), "flip_wal": (0.001, 0.5, 0.999, 0.9999),
    "cut_wal": (0, 0.5, 0.999, 0.9999), "lose_wal": (None,),
}
# These take the time that they need.
MOMENTARY = ("evict", "defragment", "transfer")
# Most outages are near the timeouts of elections, requests and sessions, where the behaviour changes.
SECONDS = (1, 2, 2.5, 3, 3, 4, 4, 4.5, 5, 5.5, 6, 8, 10, 14, 20)
# The chance that a client has each habit.
HABITS = {
    "write": 0.6, "read": 0.5, "watch": 0.4, "quiet-watch": 0.5, "session": 0.4, "renew-once": 0.1, "lock": 0.1,
    "backup": 0.05,
}
# No further incident begins after so many seconds. nginx ends a quiet watch after a minute.
LAST_BEGINNING = 15


class Chance(random.Random):
    def happens(self, probability: float) -> bool:
        return self.random() < probability

    def weighted(self, weights: dict):
        return self.choices(list(weights), list(weights.values()))[0]


def draw(seed: int) -> Story:
    """Each part has a random source of its own, so that a new choice at the end of one leaves the others alone."""
    setup = draw_setup(Chance(f"{seed} setup"))
    incidents = draw_incidents(Chance(f"{seed} incidents"), setup)
    incidents += draw_damage(Chance(f"{seed} last damage"), setup, incidents)
    clients = draw_clients(Chance(f"{seed} clients"), setup, incidents)
    return Story(setup, clients, draw_rotation(Chance(f"{seed} accounts"), setup) + incidents)


def draw_setup(chance: Chance) -> Setup:
    size = chance.weighted({1: 1, 2: 1, 3: 7, 5: 1})
    is_mixed = size > 1 and chance.happens(0.2)
    return Setup(
        size=size,
        of_etcd=tuple(sorted(chance.sample(range(1, size + 1), chance.randint(1, size - 1)))) if is_mixed else (),
        has_tls=chance.happens(0.25),
        has_users=chance.happens(0.3),
        has_wal_dir=chance.happens(0.2),
        volume_mebibytes=chance.choice((SHORT_VOLUME, 1024, 4096)),
        retention_seconds=chance.choice((None, None, 1, 1, 5)),
        round_trip_milliseconds=chance.choice((0, 0, 0, 2, 10, 30)))


def draw_incidents(chance: Chance, setup: Setup) -> list[Incident]:
    incidents, at = [], 2
    for _ in range(chance.randint(1, 3)):
        incident = draw_incident(chance, setup, at)
        incidents += [incident, *draw_company(chance, setup, incident)]
        at = incident.end + chance.choice((1, 3, 5))
        # The members decide when a replacement ends, so nothing can be planned behind it.
        if at > LAST_BEGINNING or incident.kind == "replace":
            break
    return incidents


def draw_incident(chance: Chance, setup: Setup, at: float) -> Incident:
    impossible = {1: ("cut", "transfer", "replace"), 2: ("replace",)}.get(setup.size, ())
    kind = chance.weighted({kind: weight for kind, weight in KINDS.items() if kind not in impossible})
    hits_most = kind not in ("transfer", "replace") and chance.happens(0.35)
    count = chance.randint(setup.size // 2 + 1, setup.size) if hits_most else 1
    return Incident(
        kind, tuple(sorted(chance.sample(setup.members, count))), at,
        seconds=0 if kind in MOMENTARY else chance.choice(SECONDS),
        amount=chance.choice(AMOUNTS[kind]) if kind in AMOUNTS else None,
        volume=chance.choice(("data", "wal")) if setup.has_wal_dir and kind in AT_VOLUME else "data")


def draw_company(chance: Chance, setup: Setup, incident: Incident) -> list[Incident]:
    """What happens during a fault of a volume: pages are evicted, or a sound member gets the leadership."""
    company = []
    if incident.kind in ("hang", "slow", "thin"):
        if chance.happens(0.4):
            company.append(Incident("evict", incident.members, incident.at + 0.25))
        sound = [each for each in setup.members if each not in incident.members]
        if len(sound) > 1 and chance.happens(0.3):
            company.append(Incident("transfer", (chance.choice(sound),), incident.at + incident.seconds * 0.75))
    return company


def draw_rotation(chance: Chance, setup: Setup) -> list[Incident]:
    """It comes before all other incidents, so that both clusters have a majority for it."""
    return [Incident("rotate", (chance.choice(setup.members),), 0.5)] if setup.has_users and chance.happens(0.5) else []


def draw_damage(chance: Chance, setup: Setup, incidents: list[Incident]) -> list[Incident]:
    """One member gets it behind all other incidents, because healing needs every voter, and three of them."""
    ours = [each for each in setup.members if each not in setup.of_etcd]
    if not chance.happens(DAMAGE_SHARE) or any(each.kind == "replace" for each in incidents):
        return []
    kind = chance.choice(OF_DATABASE + OF_WAL if setup.size >= 3 else OF_DATABASE)
    # Neither etcd nor we can start without the only copy.
    if setup.may_keep_damage:
        kind = "flip_value"
    return [Incident(
        kind, (chance.choice(ours),), max(each.end for each in incidents) + chance.choice((1, 3)),
        seconds=0 if kind == "flip_value" else chance.choice((0, 1, 3)), amount=chance.choice(DAMAGES[kind]))]


def draw_clients(chance: Chance, setup: Setup, incidents: list[Incident]) -> list[Client]:
    victims = [member for each in incidents for member in each.members]
    # The watches of the others need a writer.
    clients = [Client(("write",), setup.members, has_password=setup.has_users)]
    clients += [draw_client(chance, setup, victims) for _ in range(chance.randint(4, 6))]
    # A heavy writer takes a whole core, so most of them go where they matter most.
    if chance.happens(0.4 if any(each.kind in AT_VOLUME for each in incidents) else 0.05):
        members = chance.choice([setup.members, (chance.choice(setup.members),)])
        megabytes = chance.choice((1, 10, 10))
        clients.append(Client(("heavy-write",), members, has_password=setup.has_users, megabytes=megabytes))
    return clients


def draw_client(chance: Chance, setup: Setup, victims: list[int]) -> Client:
    first = chance.choice(victims if chance.happens(0.7) else setup.members)
    others = tuple(each for each in setup.members if each != first)
    front = chance.weighted({"direct": 5, "nginx": 2, "haproxy": 1, "grpc-proxy": 2})
    # The name in a certificate stands for a user, if it reaches the member.
    shows_certificate = setup.has_tls and front in ("direct", "haproxy")
    return Client(
        habits=tuple(habit for habit, share in HABITS.items() if chance.happens(share)) or ("write", "read"),
        members=(first, *others) if chance.happens(0.7) else (first,),
        front=front,
        has_password=setup.has_users and (not shows_certificate or chance.happens(0.7)),
        deadline=chance.choice((1, 5, 5, 10, 30, None)),
        attempts=chance.choice((100, 100, 100, 14, 3)),
        requires_leader=chance.happens(0.3),
        ttl=chance.choice((5, 10, 10, 15)))
