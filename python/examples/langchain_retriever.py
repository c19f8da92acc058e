"""A cerberus library as a LangChain retriever. It needs the package langchain-core.

Nodes cannot read the question or the passages, but the chain's language model reads both. Nodes
see when a search is made, so a retry tells them something about the previous result.
"""

from langchain_core.callbacks import CallbackManagerForRetrieverRun
from langchain_core.documents import Document
from langchain_core.retrievers import BaseRetriever

from cerberus_host import Client


class CerberusRetriever(BaseRetriever):
    """Search a library privately."""

    client: Client
    library: str

    def _get_relevant_documents(
        self, query: str, *, run_manager: CallbackManagerForRetrieverRun
    ) -> list[Document]:
        return [
            Document(p.text, metadata={"title": p.title, "source": p.source, "score": p.score})
            for p in self.client.search(self.library, query)
        ]
