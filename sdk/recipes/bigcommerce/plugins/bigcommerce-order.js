export default function transform({ data: notice }, ctx) {
  ctx.setPath(`/${encodeURIComponent(notice.data.id)}`);
}
