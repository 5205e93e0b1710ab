"""Laboratories that are set up in the forms, and watched by the real binary in simulated time.

`INQUISITOR_SEEDS=7,100..200` chooses other seeds. A failure prints the story of its world.
"""

import oracle
import pytest
from play import play
from seeds import seeds
from world import World

# This world has probes in turn and in a list, ids that are equal as numbers, a door that stays open, a hot incubator, an
# outage whose buffer has only the dated messages, repeated messages, the end of a day, and each kind of event but a new name.
USUAL_SEEDS = "36853"


@pytest.mark.parametrize("seed", seeds(USUAL_SEEDS))
def test_a_laboratory_gets_the_alarms_and_verdicts_that_its_people_expect(seed, tmp_path):
    world = World(seed)
    story = play(world, tmp_path)
    if breaches := oracle.breaches(world, story):
        pytest.fail("\n".join([*breaches, "", str(world), str(story)]), pytrace=False)
