// A model's Markdown as React elements. No HTML is ever parsed, no image is loaded, and only web links can be followed.
import { Lexer, type MarkedToken, type Token, type Tokens } from "marked";
import { Fragment, memo, type ReactNode } from "react";

const kDepthMax = 16;
const kLengthMax = 100_000; // A stream's text is parsed again with each piece.
const kEntities: Record<string, string> = { "&amp;": "&", "&lt;": "<", "&gt;": ">", "&quot;": '"', "&#39;": "'", "&nbsp;": "\u00a0" };

const elementsOf = (tokens: Token[], depth: number): ReactNode => tokens.map((token, i) => <Fragment key={i}>{depth > kDepthMax ? token.raw : elementOf(token as MarkedToken, depth + 1)}</Fragment>);

function tableOf({ header, rows }: Tokens.Table, depth: number) {
  const cells = (Cell: "th" | "td", row: Tokens.TableCell[]) => row.map((cell, i) => <Cell key={i}>{elementsOf(cell.tokens, depth)}</Cell>);
  return (
    <table>
      <thead>
        <tr>{cells("th", header)}</tr>
      </thead>
      <tbody>
        {rows.map((row, i) => (
          <tr key={i}>{cells("td", row)}</tr>
        ))}
      </tbody>
    </table>
  );
}

function elementOf(token: MarkedToken, depth: number): ReactNode {
  const inner = "tokens" in token && token.tokens !== undefined ? elementsOf(token.tokens, depth) : undefined;
  switch (token.type) {
    case "space":
    case "def":
      return null;
    case "text":
    case "escape":
      return inner ?? token.text.replace(/&#?\w+;/g, (entity) => kEntities[entity] ?? entity);
    case "paragraph":
      return <p>{inner}</p>;
    case "heading":
      return <p className="heading">{inner}</p>;
    case "blockquote":
    case "strong":
    case "em":
    case "del":
      return <token.type>{inner}</token.type>;
    case "br":
    case "hr":
      return <token.type />;
    case "codespan":
      return <code>{token.text}</code>;
    case "code":
      return <pre className="mono said">{token.text}</pre>;
    case "list":
      return token.ordered ? <ol start={Number(token.start)}>{elementsOf(token.items, depth)}</ol> : <ul>{elementsOf(token.items, depth)}</ul>;
    case "list_item":
      return <li>{inner}</li>;
    case "checkbox":
      return token.checked ? "☑ " : "☐ ";
    case "table":
      return tableOf(token, depth);
    case "link":
      if (!/^https?:\/\//i.test(token.href)) return token.raw;
      return (
        <a href={token.href} title={token.href} target="_blank" rel="noopener noreferrer">
          {inner}
        </a>
      );
    case "html":
      // The source of a block ends before its blank line, so two blocks would run together without a paragraph each.
      return token.block ? <p className="said">{token.raw}</p> : <span className="said">{token.raw}</span>;
    default:
      return <span className="said">{token.raw}</span>;
  }
}

function tokensOf(text: string): Token[] | null {
  try {
    return text.length > kLengthMax ? null : Lexer.lex(text, { gfm: true, breaks: true });
  } catch {
    return null; // Thousands of nested quotes exhaust the stack.
  }
}

export const Markdown = memo(function Markdown({ text }: { text: string }) {
  const tokens = tokensOf(text);
  return tokens === null ? <div className="said">{text}</div> : <div className="markdown">{elementsOf(tokens, 0)}</div>;
});
