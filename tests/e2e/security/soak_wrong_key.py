"""A wrong encryption key in the rollout that replaces the latest release."""

from support.released import LATEST, programs

from security.test_wrong_key import check_unready_only_while_a_peer_decrypts


def test_a_node_stays_unready_only_while_a_peer_of_the_latest_release_can_decrypt() -> None:
    check_unready_only_while_a_peer_decrypts(programs(LATEST))
