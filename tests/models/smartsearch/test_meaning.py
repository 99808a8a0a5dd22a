"""The word vectors find a passage by its meaning, exactly, alone and in the stack."""

from hashlib import blake2b
from pathlib import Path

import pytest

import sim
from models.smartsearch import embedding_named, pack, paraphrase_ranks, recall
from models.smartsearch.clients.passages import PARAPHRASES, PASSAGES
from models.smartsearch.protocol.ingestion.embedding import Embedding, SparseVector, words_of
from models.smartsearch.protocol.ingestion.word_vectors import word_vectors
from reports import emitted

SCENARIOS = Path(__file__).parents[3] / "scenarios"
MINILM = embedding_named("minilm", Embedding())
RECALL = {"minilm": [0.96, 1.0], "hashed": [0.01, 0.05]}
"""Among the first hit and the first three, as docs/models/smartsearch.md gives it."""


def rank(embedding, query, wanted, texts, version=1):
    score = SparseVector(embedding.vector(query, version)).score
    return sorted(texts, key=lambda text: -score(texts[text])).index(wanted) + 1


def test_no_query_shares_a_word_with_its_passage_and_the_table_has_every_word():
    for query, passage in PARAPHRASES.items():
        assert not set(words_of(query)) & set(words_of(passage))
        assert set(words_of(f"{query} {passage}")) <= word_vectors().keys(), "run benchmarks/layers/word_vectors.py"


@pytest.mark.parametrize(("name", "version"), [("hashed", 1), ("minilm", 1), ("minilm", 2)])
def test_the_recall_is_the_documented_one(name, version):
    embedding = embedding_named(name, Embedding())
    texts = {text: embedding.vector(text, version) for text in PASSAGES}
    ranks = [rank(embedding, query, passage, texts, version) for query, passage in PARAPHRASES.items()]
    assert [recall(ranks, 1), recall(ranks, 3)] == RECALL[name]


def test_vectors_are_the_same_on_every_machine_and_differ_by_version():
    assert (
        blake2b(b"".join(pack(MINILM.vector(text, 1)) for text in PASSAGES), digest_size=8).hexdigest()
        == "3ce66997f9e135b8"
    )
    assert MINILM.vector("doctor", 1) != MINILM.vector("doctor", 2)


def test_a_word_that_the_table_lacks_is_found_by_its_spelling():
    texts = {text: MINILM.vector(text, 1) for text in (*PASSAGES, "The doctor plays the xylophone.")}
    assert rank(MINILM, "xylophones", "The doctor plays the xylophone.", texts) == 1
    assert not any(MINILM.vector("the of", 1))


def test_recall_without_a_search_is_an_error():
    with pytest.raises(ValueError, match="no paraphrase was searched"):
        recall([], 1)


@pytest.mark.parametrize("name", RECALL)
@pytest.mark.parametrize(
    ("model", "path"), [("smartsearch", "search.parameters"), ("stack", "stack.parameters.search")]
)
def test_a_run_has_the_same_recall(model, path, name):
    result = sim.run(sim.load(SCENARIOS / model / "meaning.yaml", (f"systems.{path}.embedding={name}",)))
    ranks = paraphrase_ranks(emitted(result)).values()
    assert result.ok
    assert len(ranks) == len(PARAPHRASES)
    assert [recall(ranks, 1), recall(ranks, 3)] == RECALL[name]
