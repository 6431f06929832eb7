"""The tests that depend most on the store, against MinIO: races of conditional writes, restores, repairs and lists."""

import pytest
from support.s3 import minio

from bucket.test_bucket_faults import test_a_running_hub_repairs_an_older_head_and_deleted_objects
from bucket.test_bucket_policy import test_backups_go_to_the_bucket_where_a_later_node_lists_and_restores_them
from bucket.test_bucket_restore import (
    test_after_all_nodes_are_killed_under_load_new_ones_continue_the_cluster,
    test_after_sigterm_nothing_is_lost_and_the_bucket_shows_nothing,
)

__all__ = [
    "test_a_running_hub_repairs_an_older_head_and_deleted_objects",
    "test_after_all_nodes_are_killed_under_load_new_ones_continue_the_cluster",
    "test_after_sigterm_nothing_is_lost_and_the_bucket_shows_nothing",
    "test_backups_go_to_the_bucket_where_a_later_node_lists_and_restores_them",
]


@pytest.fixture(scope="module")
def store():
    with minio() as server:
        yield server
